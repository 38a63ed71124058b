// @grafana/data expects a browser when it is loaded.
globalThis.window = globalThis;
globalThis.navigator ??= { languages: ['en-US'] };
