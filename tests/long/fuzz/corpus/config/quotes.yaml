clusters:
  - {name: "a", endpoints: ['https://e:1', "unix:///run/a@b.sock"], tls: {server_name: "~"},
     auth: {username: "ä: #\"\\ 'x'", password_file: "null"}, backup: {directory: "- [x]"}}
webhook: {bearer_token_file: '%@`', rules: [{match: ['a=~"https://u:p@x|\\."', 'b=""']}]}
