import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { devSettingsOf } from '../../src/cli/vault-compat/server/dev-settings.ts';
import { nodeConfigOf } from '../../src/cli/vault-compat/server/node-config.ts';
import { parseSettings, Settings } from '../../src/cli/vault-compat/server/settings.ts';
import { parseNodeConfig } from '../../src/server/config/index.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const LISTENER = 'listener "tcp" { tls_disable = true }\n';
const INMEM = 'storage "inmem" {}\n';

/** Reads files like `vault server`, and checks the result like a node. */
function translate(texts: string | readonly string[], env: Readonly<Record<string, string>> = {}) {
  const blocks = [texts].flat().map((text) => parseSettings(text, 'vault.hcl'));
  const around = { env, temporaryFolder: () => '/passing/data' };
  const { config, notes } = nodeConfigOf(new Settings(blocks), around);
  return { config: parseNodeConfig(JSON.stringify(config), 'vault.hcl'), notes };
}

describe('a configuration that was written for Vault', () => {
  it('configures a node with an external certificate and the data folder from the file', () => {
    const folder = temporaryFolder();
    const { config, notes } = translate(`
      ui = true
      disable_mlock = true
      api_addr = "https://vault.example.org"
      cluster_addr = "https://10.0.0.5:8201"
      log_level = "WARN"
      default_lease_ttl = "8h"
      max_lease_ttl = "24h"
      storage "raft" { path = "${folder}" node_id = "Node A" }
      listener "tcp" {
        address = "0.0.0.0:8200"
        tls_cert_file = "tls/cert.pem"
        tls_key_file = "tls/key.pem"
        max_request_size = 1048576
      }`);
    expect(notes).toEqual([]);
    expect(config).toMatchObject({
      name: 'node-a',
      dataDir: folder,
      bootstrap: true,
      standalone: false,
      api: {
        listen: '0.0.0.0:8200',
        advertise: 'vault.example.org:443',
        insecurePlaintext: false,
        tls: { certificateFile: resolve('tls/cert.pem'), keyFile: resolve('tls/key.pem') },
      },
      peer: { listen: '0.0.0.0:8201', advertise: '10.0.0.5:8201' },
      seal: { slots: [{ kind: 'shamir' }] },
      limits: { requestBytesMax: 1_048_576 },
      lifeTimes: { defaultMs: 8 * 3_600_000, maxMs: 24 * 3_600_000 },
      log: { level: 'warn' },
    });
  });

  it("configures a standalone node if Vault's storage does not support clusters", () => {
    expect(translate(`${LISTENER}${INMEM}`).config.standalone).toBe(true);
  });

  it('may be JSON, in several files of which the last wins, and in other letter case', () => {
    const { config } = translate(
      [
        '{"storage": {"file": {"path": "/nowhere/vault"}}, "log_level": "error"}',
        '{"Listener": [{"tcp": {"Address": ":8300", "TLS_disable": "1"}}], "log_level": "debug"}',
      ],
      { VAULT_API_ADDR: 'http://vault:8300' },
    );
    expect(config).toMatchObject({
      dataDir: '/nowhere/vault',
      api: { listen: '0.0.0.0:8300', advertise: 'vault:8300', insecurePlaintext: true },
      log: { level: 'debug' },
    });
  });

  it('gets the insecure profile only with the variable for test suites', () => {
    const { config } = translate(`${LISTENER}storage "file" { path = "${temporaryFolder()}" }`);
    expect(config.profile).toBeUndefined();
    expect(config.audit.devices?.folders).toContain('/var/log');
    const open = translate(
      `${INMEM}listener "tcp" { tls_disable = true disable_unauthed_rekey_endpoints = false }`,
    );
    expect(open.config.profile).toBeUndefined();
    expect(open.notes).toEqual([expect.stringContaining('these endpoints need a token')]);
    const profileWith = (value: string) =>
      translate(`${INMEM}${LISTENER}`, { STRONGROOM_DEV_VAULT_COMPAT: value }).config.profile?.name;
    expect([profileWith('1'), profileWith('0')]).toEqual(['vault-compat', undefined]);
  });

  it('trusts the proxies that it names, as strictly as Vault does', () => {
    const api = (more: string) =>
      translate(`${INMEM} listener "tcp" { tls_disable = true ${more} }`).config.api;
    expect(api('x_forwarded_for_authorized_addrs = "10.0.0.0/8, 192.0.2.7"').forwardedFor).toEqual({
      proxies: ['10.0.0.0/8', '192.0.2.7'],
      hopsSkipped: 0,
      refuseOthers: true,
      refuseMissing: true,
    });
    const loose = `x_forwarded_for_authorized_addrs = ["10.0.0.1"] x_forwarded_for_hop_skips = "1"
      x_forwarded_for_reject_not_authorized = false x_forwarded_for_reject_not_present = "false"`;
    expect(api(loose).forwardedFor).toEqual({
      proxies: ['10.0.0.1'],
      hopsSkipped: 1,
      refuseOthers: false,
      refuseMissing: false,
    });
    const relays =
      'proxy_protocol_behavior = "deny_unauthorized" proxy_protocol_authorized_addrs = "10.0.0.1"';
    expect(api(relays).proxyProtocol).toEqual({ proxies: ['10.0.0.1'], refuseOthers: true });
  });

  it('leaves the name "file" to the audit device that clients add, unless a log already uses it', () => {
    const folder = temporaryFolder();
    const names = () =>
      translate(`${LISTENER}storage "file" { path = "${folder}" }`).config.audit.files;
    expect(names()).toMatchObject([{ name: 'own', path: join(folder, 'own-audit.log') }]);
    writeFileSync(join(folder, 'ready.json'), '{}');
    writeFileSync(join(folder, 'audit.log'), '');
    expect(names()).toEqual([]);
  });

  it('reports the options of an audit device that have no effect', () => {
    const audit = 'audit "file" "a" { options { file_path = "/x/a.log" log_raw = "true" } }';
    expect(translate(`${LISTENER}${INMEM}${audit}`).notes.join()).toMatch(/log_raw .* no effect/);
  });

  it('lets an audit file turn its rotation off', () => {
    const audit = 'audit "file" "a" { options { file_path = "/x/a.log" rotate = "false" } }';
    expect(translate(`${LISTENER}${INMEM}${audit}`).config.audit.files).toMatchObject([
      { rotate: false },
    ]);
  });

  it.each([
    ['ui = false', /console is always served/],
    ['plugin_tmpdir = "/x"', /setting plugin_tmpdir/],
    ['raw_storage_endpoint = true', /setting raw_storage_endpoint/],
    ['telemetry { statsd_address = "x" }', /setting telemetry/],
  ])('prints a note about %s, and starts', (line, note) => {
    expect(translate(`${INMEM}${LISTENER}${line}`).notes).toEqual([expect.stringMatching(note)]);
  });

  it.each([
    [`${LISTENER}storage "consul" {}`, /storage "consul" is not supported/],
    [`${LISTENER}storage "raft" { path = "/x" retry_join {} }`, /nodes join with a token/],
    [`${LISTENER}${INMEM}seal "awskms" {}`, /seal "awskms"/],
    [`${INMEM}listener "unix" {}`, /type "unix" is not supported/],
    [
      `${INMEM}listener "tcp" { tls_require_and_verify_client_cert = true }`,
      /any public CA would be accepted/,
    ],
    [
      `${INMEM}listener "tcp" { address = ":1" } listener "tcp" { tls_min_version = "tls13" }`,
      /different settings for tls_min_version/,
    ],
    [
      `${INMEM}listener "tcp" { tls_disable = true proxy_protocol_behavior = "use_always" }`,
      /would trust any sender/,
    ],
    [
      `${INMEM}listener "tcp" { tls_disable = true x_forwarded_for_client_cert_header = "a" }`,
      /never taken from a proxy/,
    ],
    [`${LISTENER}${INMEM}user_lockout "all" { lockout_threshold = 3 }`, /set per mount/],
    [`${INMEM}listener "tcp" { tls_cert_file = "a" }`, /must be set together/],
    [`${INMEM}listener "tcp" { tls_disable = "maybe" }`, /tls_disable of listener "tcp" must be/],
    [`${LISTENER}`, /needs one "storage"/],
    [`${INMEM}listener "tcp" {`, /cannot parse .*vault\.hcl: line 2, column 17/],
  ])('starts nothing that would be less safe, or is unknown: %s', (text, why) => {
    expect(() => translate(text)).toThrow(why);
  });

  it('never writes into the data of another vault', () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'core'));
    const text = `${LISTENER}storage "file" { path = "${folder}" }`;
    expect(() => translate(text)).toThrow(/data of another vault/);
    writeFileSync(join(folder, 'identity.json'), '{}');
    expect(translate(text).config.dataDir).toBe(folder);
  });

  it('can have several listeners: one with TLS comes first, and others add addresses', () => {
    const { config } = translate(`${INMEM}
      listener "tcp" { address = "127.0.0.1:8200" tls_disable = true }
      listener "tcp" { address = "10.0.0.5:8200" max_request_size = 4096 }
      listener "tcp" { address = "10.0.0.6:8200" }`);
    expect(config.api).toMatchObject({
      listen: '10.0.0.5:8200',
      insecurePlaintext: false,
      alsoListen: [
        { listen: '127.0.0.1:8200', insecurePlaintext: true },
        { listen: '10.0.0.6:8200', insecurePlaintext: false },
      ],
    });
    expect(config.limits.requestBytesMax).toBe(4096);
  });

  it('accepts TLS 1.2 unless it asks for TLS 1.3, and can require certificates of clients', () => {
    const api = (more: string) => translate(`${INMEM} listener "tcp" { ${more} }`).config.api;
    expect(api('').tlsMin).toBe('1.2');
    expect(api('tls_min_version = "tls13"').tlsMin).toBe('1.3');
    const ca = 'tls_client_ca_file = "ca.pem"';
    expect(api(ca).clientCaFile).toBeUndefined();
    expect(api(`${ca} tls_require_and_verify_client_cert = true`).clientCaFile).toBe(
      resolve('ca.pem'),
    );
  });

  it('can print audit records on standard output, beside a log of its own', () => {
    const { config } = translate(`${LISTENER}${INMEM}
      audit "file" "file" { options { file_path = "stdout" } }
      audit "file" "none" { options { file_path = "discard" } }`);
    expect(config.audit).toMatchObject({
      files: [{ name: 'own' }],
      targets: [{ name: 'file', kind: 'stdout' }],
    });
  });

  it('sets lifetimes and log level of a development server, and names settings without an effect', () => {
    const text = `${INMEM}${LISTENER} ui = true default_lease_ttl = "2h" log_level = "warn"`;
    const { config, notes } = devSettingsOf(new Settings([parseSettings(text, 'vault.hcl')]));
    expect(config).toMatchObject({ lifeTimes: { defaultMs: 7_200_000 }, log: { level: 'warn' } });
    expect(notes).toEqual(['The setting listener has no effect with -dev']);
    const lasting = new Settings([parseSettings('storage "file" { path = "a" }', 'vault.hcl')]);
    expect(() => devSettingsOf(lasting)).toThrow('would store nothing');
  });

  it('has the audit files that it names', () => {
    const { config } = translate(
      `${LISTENER}${INMEM}audit "file" "main" { options { file_path = "/var/log/vault.log" } }
       audit "file" "kept" { options { file_path = "/var/log/kept.log" sync = "true" } }`,
    );
    expect(config.audit.files).toEqual([
      { name: 'main', path: '/var/log/vault.log', sync: false },
      { name: 'kept', path: '/var/log/kept.log', sync: true },
    ]);
  });
});
