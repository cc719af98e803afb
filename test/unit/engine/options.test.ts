import { describe, expect, it } from 'vitest';
import { additionsOf, auditSockets, optionsProblem } from '../../../src/engine/index.js';

const OPENBAO = { name: 'openbao', version: '2.7.2' } as const;
const VAULT = { name: 'vault', version: '1.21.4' } as const;
const of = (configuration: string) => additionsOf({ configuration }, VAULT);
const TOKEN = `hvs.${'A1b2'.repeat(6)}`;

describe('a configuration of the user', () => {
  it('is the same as HCL and as JSON, in any order, and keeps the types of its values', () => {
    const hcl = `# Ours.
      telemetry { prefix_filter = ["-a", "+b"] }
      storage "raft" { trailing_logs = 5 }
      service_registration "consul" { address = "127.0.0.1:8500" }
      listener "tcp" { cors_enabled = true }
      listener "tcp" { http_idle_timeout = "1" }`;
    const data = {
      listener: { tcp: { http_idle_timeout: '1', cors_enabled: true } },
      service_registration: { consul: { address: '127.0.0.1:8500' } },
      storage: { raft: { trailing_logs: 5 } },
      telemetry: { prefix_filter: ['-a', '+b'] },
    };
    expect(of(hcl)).toEqual({
      server: 'service_registration "consul" {\n  address = "127.0.0.1:8500"\n}',
      storage: '  trailing_logs = 5',
      listener: '  cors_enabled = true\n  http_idle_timeout = "1"',
      telemetry: '  prefix_filter = ["-a", "+b"]',
    });
    expect(of(JSON.stringify(data))).toEqual(of(hcl));
  });

  it('adds nothing when it sets nothing, so that no node restarts', () => {
    expect(of('# later\nlistener "tcp" {}')).toBeUndefined();
    expect(additionsOf({}, OPENBAO)).toBeUndefined();
  });

  it('keeps a text with quotation marks and line ends one value', () => {
    expect(of('pid_file = <<EOT\n"\nui = true\nEOT')?.server).toBe('pid_file = "\\"\\nui = true\\n"');
  });

  it.each([
    ['api_addr = "x"\nui = true', /api_addr: Quorate sets it.*ui: use ui of HaCluster/],
    ['API_ADDR = "x"', /lower case/],
    ['seal "transit" {}', /seal: use seal of HaCluster/],
    ['log_level = "debug"', /use the option logLevel/],
    ['listener "tcp" { tls_disable = true }', /listener\.tcp\.tls_disable: Quorate cannot run/],
    ['{"listener": {"tcp": {"proxy_protocol_behavior": "use_always"}}}', /use the option proxyProtocol/],
    ['listener "unix" { address = "s" }', /expected only listener "tcp"/],
    ['storage "consul" {}', /expected only storage "raft"/],
    ['storage "raft" { retry_join { leader_api_addr = "x" } }', /storage\.raft\.retry_join/],
    ['cache_size = 1\ncache_size = 2', /cache_size is set twice/],
    ['cache_size = many', /quotation marks.*cache_size/],
    ['a = 1\nb = [{ c = 1 }]', /in line 2/],
    ['telemetry {', /expected a name/],
    ['{"a": null}', /expected objects of/],
    ['{"a"', /expected JSON/],
  ])('is refused: %s', (configuration, problem) => {
    expect(optionsProblem({ configuration })).toMatch(problem);
  });
});

describe('options', () => {
  it.each([
    [{ configuration: 'telemetry { circonus_api_token = "sesame" }' }, 'sesame'],
    [{ configuration: 'service_registration "consul" { token = "sesame" }' }, 'sesame'],
    [{ configuration: `# ${TOKEN}` }, TOKEN],
    [{ response_headers: { default: { 'X-Key': TOKEN } } }, TOKEN],
  ])('with a secret are refused, and it is not repeated: %#', (options, secret) => {
    expect(optionsProblem(options)).toMatch(/secret: Terraform's plan and state would hold it/);
    expect(optionsProblem(options)).not.toContain(secret);
  });

  it('may have a number whose name ends like that of a secret', () => {
    expect(optionsProblem({ configuration: 'listener "tcp" { max_json_token = 9 }' })).toBeNull();
  });

  it('cannot have a default lease above the longest, which no engine starts with', () => {
    expect(optionsProblem({ default_lease_ttl: 7200, max_lease_ttl: 3600 })).toMatch(/exceeds the longest/);
    expect(optionsProblem({ default_lease_ttl: 769 * 3600 })).toMatch(/exceeds the longest/);
  });

  it('give a changed audit device another path, and declare it only to engines without the API', () => {
    const at = (port: number) => ({ audit_devices: { siem: { address: `tcp://127.0.0.1:${port}` } } });
    const paths = [auditSockets(at(1), false), auditSockets(at(2), false), auditSockets(at(1), true)];
    expect(new Set(paths.flatMap(Object.keys)).size).toBe(3);
    expect(additionsOf(at(1), OPENBAO)?.server).toMatch(/^audit "socket" "quorate-declared-siem-\w{8}" \{/);
    expect(additionsOf(at(1), VAULT)).toBeUndefined();
  });
});
