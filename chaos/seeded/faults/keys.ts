import type { SeededFault, Trial } from '../seeded-fault.ts';

const trialsBy = (name: string): readonly Trial[] => [
  { scenario: 'keys', ground: 'processes', by: [name] },
];

/** Faults in the engines for keys and certificates. */
export const keyFaults: readonly SeededFault[] = [
  {
    name: 'old-key-versions-lost',
    what: 'what was encrypted or signed before a rotation is lost with it',
    patches: [
      {
        file: 'plugins/engines/transit/keys/new-version',
        search: 'writeVersion(c, name, changed.latest, material);',
        replacement:
          'for (let version = 1; version <= changed.latest; version++)\n    writeVersion(c, name, version, material);',
      },
    ],
    trials: trialsBy('messages-open'),
  },
  {
    name: 'serial-numbers-repeat',
    what: 'two certificates get one serial number',
    patches: [
      {
        file: 'plugins/engines/pki/serial-number',
        search: '${hex(random.bytes(RANDOM_BYTES))}',
        replacement: "${hex(random.bytes(RANDOM_BYTES)).slice(-1).padStart(2 * RANDOM_BYTES, '0')}",
      },
    ],
    trials: trialsBy('serials-unique'),
  },
  {
    name: 'revocations-not-listed',
    what: 'some revoked certificates are never in the list',
    patches: [
      {
        file: 'plugins/engines/pki/revocations',
        search: "writeRecord(at, 'crlNews', [crlId, serial], { revokedAtMs, ...reason });",
        replacement:
          "if (/[0-7]$/.test(serial))\n    writeRecord(at, 'crlNews', [crlId, serial], { revokedAtMs, ...reason });",
      },
    ],
    trials: trialsBy('revocations-told'),
  },
];
