clusters:
  - name: trio
    endpoints: [http://127.66.222.153:22401,http://127.66.222.153:22402,http://127.66.222.153:22403]
