import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseMembers } from '../../../src/server/config/cluster-file.ts';
import { ownMember, parseNodeConfig } from '../../../src/server/config/read-config.ts';
import { samplesOf } from '../../harness/manual/samples.ts';

const [WHOLE = '', LAYERED = ''] = samplesOf(readFileSync('docs/reference/cluster-file.md', 'utf8'))
  .filter(({ language }) => language === 'yaml')
  .map(({ text }) => text);
const SEAL = 'seal: { slots: [{ name: shares, kind: shamir }] }';
const configsOf = (text: string) => parseMembers(text, 'cluster.yaml').map(({ config }) => config);

test('each member gets its name, region, kind and addresses, and the first voter founds the cluster', () => {
  const [first, second, , replica] = configsOf(WHOLE);
  expect(first).toMatchObject({ name: 'vault-1', region: 'east', kind: 'voter', bootstrap: true });
  expect(second?.bootstrap).toBe(false);
  expect(replica).toMatchObject({
    name: 'vault-4',
    region: 'west',
    kind: 'replica',
    peer: { listen: '0.0.0.0:8201', advertise: 'vault-4.example.org:8201' },
    join: { addresses: [1, 2, 3, 4].map((at) => `vault-${at}.example.org:8200`) },
    seal: { slots: [{ name: 'hsm-west' }] },
    backups: { to: '/mnt/backups/strongroom' },
  });
});

test("a member's written configuration means the same to a node", () => {
  for (const text of [WHOLE, LAYERED])
    for (const { written, config } of parseMembers(text, 'cluster.yaml'))
      expect(parseNodeConfig(JSON.stringify(written), 'node.yaml')).toEqual(config);
});

test('the innermost field counts, the advertised port follows the listener, and null removes a field', () => {
  const [first, second] = configsOf(LAYERED);
  expect(first).toMatchObject({ log: { level: 'warn' }, metrics: { listen: '0.0.0.0:8202' } });
  expect(first?.join?.addresses).toEqual(['vault-1.example.org:8200', '10.0.0.2:443']);
  expect(second?.name).toBe('vault-2');
  expect(second?.metrics).toBeUndefined();
});

test('a voter founds the cluster even if a region of replicas comes first', () => {
  const text = `regions: [{ name: a, replicas: [r] }, { name: b, voters: ["fd00::1"] }]\n${SEAL}`;
  expect(configsOf(text)[0]).toMatchObject({
    name: 'fd00--1',
    bootstrap: true,
    api: { listen: '[::]:8200', advertise: '[fd00::1]:8200' },
  });
});

test('a machine finds its member by name or host, and is told the names otherwise', () => {
  const members = parseMembers(WHOLE, 'cluster.yaml');
  for (const wanted of ['vault-2', 'Vault-2.example.org'])
    expect(ownMember(members, 'cluster.yaml', wanted).config.name).toBe('vault-2');
  expect(() => ownMember(members, 'cluster.yaml', 'laptop')).toThrow(
    'no member "laptop"; set STRONGROOM_MEMBER to one of vault-1, vault-2, vault-3, vault-4',
  );
});

test.each([
  [
    'voters: [a, b]',
    'log: { levle: debug }',
    /: "log.levle" is unknown, did you mean "level"\? \(line 2, column 8\)$/,
  ],
  [
    'voters: [{ host: a, log: { level: loud } }]',
    'log: { level: info }',
    /"log.level" .*\(line 1, /,
  ],
  ['voters: [{ host: a, nmae: b }]', '', /did you mean "name"/],
  ['voters: [a]', 'setings: {}', /did you mean "settings"/],
  ['voters: [a]', 'name: a', /"name" is unknown/],
  ['voters: ["a:8200"]', '', /without a port/],
  ['replicas: [a]', '', /needs at least one voter/],
  ['voters: [a.one, a.two]', '', /the name "a" is used twice/],
  ['voters: [a, b]', 'api: { advertise: "vault:8200" }', /the address vault:8200 is used twice/],
  ['voters: [a, b]', 'bootstrap: true', /several clusters/],
  ['voters: [a], slots: [hsm]', '', /names the slot "hsm", which is not in seal.slots/],
])('a region with "%s" and the field "%s" are refused', (region, field, message) => {
  expect(() => configsOf(`regions: [{ name: east, ${region} }]\n${field}\n${SEAL}`)).toThrow(
    message,
  );
});
