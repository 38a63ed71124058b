clusters:
  - {name: a, endpoints: ["https://e:1"], auth: {username: "a\Nb\_c", password_file: p}}
