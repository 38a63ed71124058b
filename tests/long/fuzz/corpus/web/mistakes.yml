tls_server_config: {client_ca: , client_auth_type: x, min_version: TLS13, max_version: TLS10, cipher_suites: [a], curve_preferences: x}
rate_limit: {interval: 1s}
http_server_config: {http2: ~, headers: {Server: x, X-Frame-Options: DENY}}
web: 1
