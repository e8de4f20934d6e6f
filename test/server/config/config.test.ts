import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hasCode, StrongroomError } from '../../../src/lib/index.ts';
import { parseNodeConfig, readNodeConfig } from '../../../src/server/config/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const minimal = {
  name: 'node-1',
  dataDir: 'data',
  api: { listen: '127.0.0.1:8200' },
  peer: { listen: '127.0.0.1:8201' },
  seal: { slots: [{ name: 'dev', kind: 'dev' }] },
};

const parse = (config: unknown) => parseNodeConfig(JSON.stringify(config), 'test.yaml');

function refusal(config: unknown): string {
  try {
    parse(config);
  } catch (error) {
    if (hasCode(error, 'config.invalid')) return error.message;
    throw error;
  }
  return 'accepted';
}

const hsm = { name: 'hsm', kind: 'pkcs11', module: '/m.so', token: 'root' };

describe('node configuration', () => {
  it('allows the profile of older servers only if others cannot reach the node, or if it says so explicitly', () => {
    const profile = { name: 'vault-compat' };
    expect(parse(minimal).profile).toBeUndefined();
    expect(parse({ ...minimal, profile }).profile).toEqual({
      ...profile,
      auditFolders: [],
      reachableByOthers: false,
    });
    const open = { ...minimal, api: { listen: '192.0.2.1:8200' } };
    expect(refusal({ ...open, profile })).toContain(
      'set profile.reachableByOthers if you want that',
    );
    expect(refusal({ ...open, profile: { ...profile, reachableByOthers: true } })).toBe('accepted');
  });

  it('fills in defaults', () => {
    expect(parse(minimal)).toMatchObject({
      kind: 'voter',
      bootstrap: false,
      api: { insecurePlaintext: false },
      raft: { tickMs: 50, electionTicks: 12 },
      replica: { stalenessMaxMs: 10_000 },
      log: { level: 'info' },
    });
  });

  it('gives each of the two lifetimes its default', () => {
    const usualMs = 768 * 3_600_000;
    const lifeTimes = (given: object) => parse({ ...minimal, lifeTimes: given }).lifeTimes;
    expect(lifeTimes({ defaultMs: 60_000 })).toEqual({ defaultMs: 60_000, maxMs: usualMs });
    expect(lifeTimes({ maxMs: 60_000 })).toEqual({ defaultMs: 60_000, maxMs: 60_000 });
    expect(lifeTimes({ maxMs: 2 * usualMs })).toEqual({ defaultMs: usualMs, maxMs: 2 * usualMs });
    expect(refusal({ ...minimal, lifeTimes: { defaultMs: 2 * usualMs } })).toContain(
      'over its maxMs',
    );
    expect(refusal({ ...minimal, lifeTimes: { maxMS: 1 } })).toContain('did you mean "maxMs"');
  });

  it('accepts the example of the documentation, and documents every field', () => {
    const page = readFileSync('docs/reference/configuration.md', 'utf8');
    const example = /```yaml\n([\s\S]*?)```/.exec(page)?.[1] ?? '';
    expect(parseNodeConfig(example, 'example').seal.slots[0]?.kind).toBe('pkcs11');
    const fields = (value: object, at = ''): string[] =>
      Object.entries(value).flatMap(([key, inner]) =>
        typeof inner === 'object' && inner !== null && !Array.isArray(inner) && key !== 'routes'
          ? fields(inner as object, `${at}${key}.`)
          : [`${at}${key}`],
      );
    for (const field of fields(parse(minimal))) expect(page).toContain(`| \`${field}\``);
  });

  it('refuses an unknown field by name, with the nearest known one', () => {
    expect(refusal({ ...minimal, datadir: 'x' })).toContain(
      '"datadir" is unknown, did you mean "dataDir"?',
    );
    expect(refusal({ ...minimal, api: { ...minimal.api, lisen: 'x' } })).toContain(
      '"api.lisen" is unknown, did you mean "listen"?',
    );
    expect(refusal({ ...minimal, raft: { tickMS: 5 } })).toContain('did you mean "tickMs"?');
    expect(
      refusal({ ...minimal, seal: { slots: [{ ...hsm, pinFile: 'p', tokn: 'x' }] } }),
    ).toContain('"seal.slots.0.tokn" is unknown, did you mean "token"?');
  });

  it('lists the known fields if none is similar', () => {
    expect(refusal({ ...minimal, metrics: { listen: 'a:1', zebra: 1 } })).toContain(
      'known here: listen, advertise',
    );
  });

  it('never accepts a PIN in the configuration itself, and does not quote it', () => {
    const message = refusal({ ...minimal, seal: { slots: [{ ...hsm, pin: '314159' }] } });
    expect(message).toContain('pinF');
    expect(message).not.toContain('314159');
  });

  it('requires exactly one source of the PIN', () => {
    expect(refusal({ ...minimal, seal: { slots: [hsm] } })).toContain('exactly one of pinFile');
    expect(
      refusal({ ...minimal, seal: { slots: [{ ...hsm, pinFile: 'p', pinFd: 3 }] } }),
    ).toContain('exactly one of pinFile');
    expect(refusal({ ...minimal, seal: { slots: [{ ...hsm, pinFd: 3 }] } })).toBe('accepted');
    expect(refusal({ ...minimal, seal: { slots: [{ ...hsm, pinPrompt: true }] } })).toBe(
      'accepted',
    );
  });

  it.each([
    ['a replica that bootstraps', { bootstrap: true, kind: 'replica' }, 'bootstrap'],
    ['a wildcard without advertise', { api: { listen: '0.0.0.0:1' } }, 'api.advertise'],
    ['an invalid port', { peer: { listen: 'a:70000' } }, 'peer.listen'],
    ['an address without a port', { peer: { listen: 'localhost' } }, 'host:port'],
    ['a name with a slash', { name: '../x' }, '"name"'],
    [
      'elections faster than heartbeats',
      { raft: { heartbeatTicks: 5, electionTicks: 6 } },
      'electionTicks',
    ],
    [
      'two slots of one name',
      {
        seal: {
          slots: [
            { name: 'a', kind: 'dev' },
            { name: 'a', kind: 'shamir' },
          ],
        },
      },
      'the same name',
    ],
    [
      'two audit logs in one file, which would break the chain of both',
      {
        audit: {
          files: [
            { name: 'a', path: 'audit.log' },
            { name: 'b', path: 'audit.log' },
          ],
        },
      },
      'the same path',
    ],
    ['no slot', { seal: { slots: [] } }, 'seal.slots'],
    ['an unknown kind of slot', { seal: { slots: [{ name: 'a', kind: 'tpm' }] } }, 'seal.slots.0'],
  ])('refuses %s', (_what, change, named) => {
    expect(refusal({ ...minimal, ...change })).toContain(named);
  });

  it('names every problem at once', () => {
    const message = refusal({ ...minimal, name: 7, bogus: 1 });
    expect(message).toMatch(/"name".*"bogus"|"bogus".*"name"/);
  });

  it('gives the position in the file of each wrong field', () => {
    const text = [
      'name: n1',
      'kind: vooter',
      'api:',
      '  listen: 127.0.0.1:1',
      '  lisen: x',
      'seal: { slots: [{ name: a, kind: tpm }] }',
    ].join('\n');
    const wrong = () => parseNodeConfig(text, 'x');
    expect(wrong).toThrow(/"kind" [^;]*\(line 2, column 7\)/);
    expect(wrong).toThrow('"api.lisen" is unknown, did you mean "listen"? (line 5, column 3)');
    expect(wrong).toThrow(/"seal.slots.0.kind" [^;]*\(line 6, column 34\)/);
    expect(wrong).toThrow(/"dataDir" is missing[;]/);
  });

  it('accepts the addresses of others without a join token, which only a joining node needs', () => {
    const { join: ways } = parseNodeConfig(
      JSON.stringify({ ...minimal, join: { addresses: ['10.0.0.2:8300'] } }),
      'x',
    );
    expect(ways?.tokenFile).toBe('join-token');
  });

  it('says in plain words which value is misplaced, and in which file', () => {
    expect(refusal({ ...minimal, name: [7] })).toMatch(/"name" is a list instead of a string/);
    expect(() => parseNodeConfig('just words', 'x')).toThrow('it is a string instead of a map');
    const other = 'storage "raft" {\n  path = "/opt/vault"\n}\nlistener "tcp" {\n}\n';
    expect(() => parseNodeConfig(other, 'vault.hcl')).toThrow('it is written for Vault (HCL)');
  });

  it('says where broken YAML is, without quoting the line', () => {
    const broken = 'name: a\nseal: [ "my-secret-pin\n';
    expect(() => parseNodeConfig(broken, 'x')).toThrow(/not valid YAML or JSON at line/);
    expect(() => parseNodeConfig(broken, 'x')).not.toThrow(/my-secret-pin/);
  });

  it('refuses any text with a StrongroomError, whatever it is', () => {
    fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
        expect(() => parseNodeConfig(text, 'fuzz')).toThrow(StrongroomError);
      }),
    );
  });

  it('reads the paths of backups relative to the file, but no bucket', () => {
    const folder = temporaryFolder();
    const file = join(folder, 'node.yaml');
    const s3 = { credentialsFile: 'keys', region: 'eu-west-1' };
    const read = (backups: object) => {
      writeFileSync(file, JSON.stringify({ ...minimal, backups }));
      return readNodeConfig(file).backups;
    };
    expect(read({ to: 'copies', proofDir: '../room' })).toMatchObject({
      to: join(folder, 'copies'),
      proofDir: join(folder, '../room'),
      keep: { allDays: 1, dailyDays: 31, monthlyDays: 366 },
    });
    expect(read({ to: 's3://bucket/copies', s3 })).toMatchObject({
      to: 's3://bucket/copies',
      s3: { credentialsFile: join(folder, 'keys'), region: 'eu-west-1' },
    });
    const gcs = { credentialsFile: 'key.json', caFile: 'ca.pem' };
    expect(read({ to: 'gs://bucket/copies', gcs, azure: { caFile: 'b.pem' } })).toMatchObject({
      to: 'gs://bucket/copies',
      gcs: { credentialsFile: join(folder, 'key.json'), caFile: join(folder, 'ca.pem') },
      azure: { caFile: join(folder, 'b.pem') },
    });
    expect(refusal({ ...minimal, backups: { to: 'ftp://host/copies' } })).toContain('s3://');
  });

  it('reads paths relative to the file', () => {
    const folder = temporaryFolder();
    const file = join(folder, 'node.yaml');
    writeFileSync(
      file,
      JSON.stringify({
        ...minimal,
        seal: { slots: [{ ...hsm, pinFile: 'pin' }] },
        audit: { files: [{ name: 'main', path: '/var/audit.log' }] },
      }),
    );
    const config = readNodeConfig(file);
    expect(config.dataDir).toBe(join(folder, 'data'));
    expect(config.seal.slots[0]).toMatchObject({ pinFile: join(folder, 'pin') });
    expect(config.audit.files[0]?.path).toBe('/var/audit.log');
  });

  it('reads "~/" as the home folder', () => {
    const file = join(temporaryFolder(), 'node.yaml');
    writeFileSync(file, JSON.stringify({ ...minimal, dataDir: '~/vault' }));
    expect(readNodeConfig(file).dataDir).toBe(join(homedir(), 'vault'));
  });

  it('says that a file is missing', () => {
    expect(() => readNodeConfig('/nowhere/node.yaml')).toThrow(/\/nowhere\/node.yaml: ENOENT/);
  });
});
