import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

type Proof = readonly [file: string, name: string];

const SECRECY: Proof = [
  'system/secrecy.slow',
  'marked names and values are nowhere on disk, in logs, metrics, snapshots, process lists or on the wire',
];

/** The tests that prove each row of "Against whom" in the security model, by the text of its first column. */
const PROOFS: Readonly<Record<string, readonly Proof[]>> = {
  'a disk, a data directory, a snapshot or a backup of a node': [
    SECRECY,
    ['seal/seal', 'keeps nothing in its records from which the root can be read'],
    [
      'system/stolen-disk.slow',
      "cannot log in with a client's public certificate, while the replica itself forwards logins",
    ],
  ],
  'write access to a data directory': [
    ['barrier/create-barrier', 'are refused if any single bit changes'],
    [
      'barrier/create-barrier',
      'cannot be moved between neighbours, kinds, mounts, depths or tenants',
    ],
    ['vault/storage/storage', 'refuses a value that was swapped with another on disk'],
    ['seal/share-holders', 'refuses the shares of another root key that come with %j'],
    ['seal/ceremony/prove-shares', 'a ceremony proves no shares whose tag was removed'],
  ],
  'the network between clients and nodes, or between nodes': [
    SECRECY,
    [
      'system/against-whom.slow',
      'the network between a client and a node carries no name, value or token',
    ],
    ['server/cluster/peers/peer-links.slow', 'is accepted only from members'],
  ],
  'a token': [
    ['vault/namespaces/namespaces', 'has mounts, policies and tokens of its own'],
    [
      'vault/namespaces/namespaces',
      'is seen by tokens of those above it through policies that name its path',
    ],
    ['vault/namespaces/namespaces', 'is not visible to a sibling, or to one with a similar name'],
  ],
  'the certificate and key of a KMIP client': [
    ['plugins/engines/kmip/clients', 'each flag of a role allows its own operation'],
    [
      'plugins/engines/kmip/clients',
      "neither another scope nor a caller of the API reaches a client's keys",
    ],
  ],
  'fewer shares than the threshold': [
    ['seal/shares', 'recover the secret from any subset of threshold size'],
    [
      'seal/shares',
      'reveal nothing alone: each byte of a share is evenly distributed whatever the secret is',
    ],
    [
      'system/generate-root.long',
      'enough shares create a new root token if none is left, and fewer do not',
    ],
  ],
  'root on a sealed node': [
    ['seal/seal', 'notifies subscribers at once, and again before the root is overwritten'],
    ['seal/retained-root', 'a sealed node retains no root'],
    ['seal/seal-wrap', 'is gone from a node that is sealed'],
    [
      'system/processes.slow',
      'a sealed node answers nothing anywhere, and its workers end with it',
    ],
  ],
  'root on an unsealed node': [
    [
      'system/audit-heads.long',
      'are committed when a node stops, and a chain that was cut cannot replace them',
    ],
    [
      'plugins/audit-sinks/verify-audit-file',
      'needs a committed head to detect that whole lines were cut off the end',
    ],
  ],
  'the HSM and a data directory': [
    [
      'system/against-whom.slow',
      'a data directory opens with its HSM and the PIN, and not with another PIN',
    ],
  ],
  'a copy of all storage and the root key, but no HSM': [
    ['barrier/seal-wrapped', 'opens its values only with the keyring and the key of the HSM'],
    ['seal/seal-wrap', 'is the same for every node and slot, and is not derived from a root key'],
    [
      'system/seal-wrap.long',
      'the disks and the root key open all mounts without the HSM, except seal-wrapped ones',
    ],
  ],
  'a copy of all storage, and later the root key of that time': [
    [
      'system/end-compromise.long',
      'no key of an old backup is accepted or decrypts a value, also at a replica that was cut off, and after a restore',
    ],
  ],
};

test('each row of "Against whom" in the security model names its tests', () => {
  const page = readFileSync('docs/concepts/security-model.md', 'utf8');
  const section = page.split(/^## /m).find((text) => text.startsWith('Against whom')) ?? '';
  const firstCells = [...section.matchAll(/^\| (.*?) +\|/gm)].slice(2);
  const rows = firstCells.map(([, cell = '']) => cell.replace(/\[(.*?)\]\(.*?\)/g, '$1'));
  expect(rows).toEqual(Object.keys(PROOFS).filter((row) => PROOFS[row]?.length));
});

test.each(Object.values(PROOFS).flat())('test/%s.test.ts has the test "%s"', (file, name) => {
  const source = readFileSync(`test/${file}.test.ts`, 'utf8');
  // A name follows `it(`, `test(`, or a call such as `runIf(…)(`. One that follows `skip(` or `todo(` never runs.
  const names = source.matchAll(/(?:\bit|\btest|\))\(\s*(['"])(.*?)\1,/g);
  expect([...names].map((match) => match[2])).toContain(name);
});
