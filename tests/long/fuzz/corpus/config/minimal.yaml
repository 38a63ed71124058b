clusters: [{name: a, endpoints: [localhost:2379]}]
