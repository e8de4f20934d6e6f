/** Carries keys, issuers, certificates and revocations into another state. Keys and issuers keep their ids. */

import {
  type CarryContext,
  type Change,
  copyChange,
  decodePair,
  decodeRecord,
  describeChange,
  describedAs,
  firstName,
  type InRestore,
  type Label,
  type MountState,
  type RecordAddress,
  type RecordPair,
} from '../../../vault/index.ts';
import { defaultKeyItem } from '../default-key-item.ts';
import { continueCrl, continueCrlAfter } from './crl/crl-job.ts';
import { type CrlState, readCrlState } from './crl/crl-state.ts';
import { adoptKey, allIssuers, linkChains } from './issuers.ts';
import { readKey } from './keys.ts';
import { readRecord, writeRecord } from './mount-records.ts';
import { issuersConfig, keysConfig } from './pki-setting.ts';
import {
  type CertificateRecord,
  type IssuerRecord,
  type KeyRecord,
  kinds,
  type RevocationRecord,
} from './records.ts';
import { deleteNamed, refIn, requireFreeName } from './references.ts';
import { revoke } from './revocations.ts';

type Named = 'key' | 'issuer';

const labelOf = (kind: Named): Label => [`PKI ${kind}`, `${kind}/{name}`];
const CERTIFICATE: Label = ['certificate', 'cert/{name}'];
const LENIENCE = { err: 0, truncate: 1, permit: 2 };
const DEFAULTS = ['keys', 'issuers'].map((name) => ({ kind: kinds.config, path: [name] }));

export const keyInRestore: InRestore = {
  key: {
    material(_, value) {
      const { secret, managed } = decodeRecord<KeyRecord>(value);
      return [secret ?? managed?.id ?? []].flat();
    },
    describe: (_, path, value) => describedAs(labelOf('key'), nameOf(path, decodeRecord(value))),
    needs: () => DEFAULTS,
    async remove(c, [id = '']) {
      if ((await allIssuers(c)).every(({ record }) => record.keyId !== id))
        deleteNamed(c, 'key', id);
    },
    compare(pair) {
      const { source, target } = decodePair<KeyRecord>(pair);
      if (source === undefined || target !== undefined) return undefined;
      return added(pair, 'key', source, (c, name) =>
        addKey(c, pair, pair.path[0] ?? '', { ...source, name }),
      );
    },
  },
};

/** An issuer's certificate counts as key material, because clients trust exactly that one. */
export const issuerInRestore: InRestore = {
  key: {
    material: (_, value) => [decodeRecord<IssuerRecord>(value).certificate],
    describe: (_, path, value) => describedAs(labelOf('issuer'), nameOf(path, decodeRecord(value))),
    needs(_, __, value) {
      const { keyId } = decodeRecord<IssuerRecord>(value);
      return keyId === undefined ? DEFAULTS : [...DEFAULTS, { kind: kinds.key, path: [keyId] }];
    },
    async remove(c, [id = '']) {
      deleteNamed(c, 'issuer', id);
      await linkChains(c);
    },
    compare(pair) {
      const { source, target } = decodePair<IssuerRecord>(pair);
      if (source === undefined || target !== undefined) return undefined;
      return added(pair, 'issuer', source, (c, name) => addIssuer(c, pair, { ...source, name }));
    },
  },
  revocation: {
    compare(pair) {
      const { source, target } = decodePair<IssuerRecord>(pair);
      if (source === undefined || target === undefined) return undefined;
      const usages = target.usages.filter((usage) => source.usages.includes(usage));
      const revokedAtMs = target.revokedAtMs ?? source.revokedAtMs;
      const isRevoked = revokedAtMs !== target.revokedAtMs;
      const isShorter =
        pair.isSourceLater && LENIENCE[source.leafNotAfter] < LENIENCE[target.leafNotAfter];
      const { leafNotAfter } = isShorter ? source : target;
      if (!isRevoked && !isShorter && usages.length === target.usages.length) return undefined;
      return {
        ...describeChange(
          labelOf('issuer'),
          nameOf(pair.path, target),
          isRevoked ? 'revoked' : 'limited in its usages',
        ),
        carry: (c) =>
          c.write(pair.kind, pair.path, { ...target, usages, revokedAtMs, leafNotAfter }),
      };
    },
  },
};

/** The present default issuer and key stay the defaults. */
export const defaultItems = (['issuer', 'key'] as const).map((kind) =>
  defaultKeyItem([`default PKI ${kind}`, `config/${kind}s`], {
    only: `${kind}s`,
    kind: kinds[kind],
    read: (c) => refIn(c, kind, 'default'),
    write: (c) => c.copy(kinds.config, [`${kind}s`]),
  }),
);

/** The roles that the settings of ACME, EST and SCEP name. */
export function rolesOfConfig(_: readonly string[], value: Uint8Array): readonly RecordAddress[] {
  const config = decodeRecord<{
    readonly allowedRoles?: readonly string[];
    readonly defaultDirectoryPolicy?: string;
    readonly defaultPathPolicy?: string;
    readonly labelToPathPolicy?: Readonly<Record<string, string>>;
  }>(value);
  const {
    allowedRoles = [],
    defaultDirectoryPolicy,
    defaultPathPolicy,
    labelToPathPolicy,
  } = config;
  const policies = [
    defaultDirectoryPolicy,
    defaultPathPolicy,
    ...Object.values(labelToPathPolicy ?? {}),
  ];
  const named = policies.flatMap((policy) => policy?.match(/(?<=^role:).+/s) ?? []);
  return [...allowedRoles, ...named].map((name) => ({ kind: kinds.role, path: [name] }));
}

/** A certificate that the mount does not know cannot be revoked by its serial number. */
export const certificateInRestore: InRestore = {
  mirror: {
    compare(pair) {
      const { source, target } = decodePair<CertificateRecord>(pair);
      if (source === undefined || target !== undefined) return undefined;
      return {
        ...describeChange(CERTIFICATE, pair.path.slice(-1), 'issued'),
        async carry(c) {
          await c.copy(pair.kind, pair.path);
          const { namesId } = source;
          if (namesId && readRecord(pair.source, 'latest', [namesId])?.serial === pair.path.at(-1))
            await c.copy(kinds.latest, [namesId]);
        },
      };
    },
  },
};

export const revocationInRestore: InRestore = {
  revocation: {
    compare(pair) {
      const { source, target } = decodePair<RevocationRecord>(pair);
      if (source === undefined || target !== undefined) return undefined;
      const serial = pair.path.at(-1) ?? '';
      return {
        ...describeChange(CERTIFICATE, [serial], 'revoked'),
        carry(c) {
          const at = { ...c, nowMs: pair.nowMs };
          revoke(at, { ...source, serial });
          // Clients may have seen the revocation already, so the list does not wait for its schedule.
          continueCrlAfter(at, source.crlId, 0);
        },
      };
    },
  },
};

export const crlInRestore: InRestore = {
  mirror: {
    continueCounter: continueCrl,
    compare(pair) {
      const { source, target } = decodePair<CrlState>(pair);
      if (source === undefined || source.lastNumber <= (target?.lastNumber ?? 0)) return undefined;
      return {
        ...describeChange(['number of the revocation list', 'crl'], [], 'raised'),
        isAutomatic: true,
        carry: (c) =>
          continueCrlAfter({ ...c, nowMs: pair.nowMs }, pair.path[0] ?? '', source.lastNumber),
      };
    },
  },
};

export const authorizationInRestore: InRestore = {
  revocation: {
    compare(pair) {
      const { source, target } = decodePair<{ readonly status: string }>(pair);
      const isDeactivated = source?.status === 'deactivated' && target !== undefined;
      return isDeactivated ? copyChange(pair, ['ACME authorization', 'config/acme']) : undefined;
    },
  },
};

function nameOf(path: readonly string[], { name }: { readonly name: string }): readonly string[] {
  return name === '' ? path : [name];
}

function added(
  pair: RecordPair,
  kind: Named,
  record: KeyRecord | IssuerRecord,
  add: (c: CarryContext, name: string) => Promise<void>,
): Change {
  const wanted = pair.newName ?? record.name;
  const name = freeName(pair.target, kind, wanted, pair.path[0] ?? '');
  return {
    ...describeChange(labelOf(kind), nameOf(pair.path, record), 'created'),
    renamedTo: name === wanted ? undefined : name,
    carry: (c) => add(c, name),
  };
}

function freeName(c: MountState, kind: Named, wanted: string, id: string): string {
  return firstName(wanted, (name) => name === '' || (refIn(c, kind, name) ?? id) === id);
}

async function addKey(
  c: CarryContext,
  pair: RecordPair,
  id: string,
  record: KeyRecord,
): Promise<void> {
  store(c, pair, 'key', id, record);
  const stored = readKey(c, id);
  if (stored !== undefined) await adoptKey({ ...c, nowMs: pair.nowMs }, id, stored.key.publicKey);
}

async function addIssuer(c: CarryContext, pair: RecordPair, record: IssuerRecord): Promise<void> {
  const { keyId, crlId } = record;
  const key = keyId === undefined ? undefined : readRecord(pair.source, 'key', [keyId]);
  if (keyId && key && !c.storage.has(c.mount.area(kinds.key), [keyId]))
    await addKey(c, pair, keyId, { ...key, name: freeName(c, 'key', key.name, keyId) });
  store(c, pair, 'issuer', pair.path[0] ?? '', record);
  await linkChains(c);
  continueCrlAfter({ ...c, nowMs: pair.nowMs }, crlId, readCrlState(pair.source, crlId).lastNumber);
}

function store(
  c: CarryContext,
  pair: RecordPair,
  kind: Named,
  id: string,
  record: KeyRecord | IssuerRecord,
): void {
  requireFreeName(c, kind, record.name, id);
  writeRecord(c, kind, [id], record);
  // A default that the source does not know may be newer.
  const present = refIn(c, kind, 'default');
  const isReplaced =
    present === undefined ||
    (pair.isSourceLater && readRecord(pair.source, kind, [present]) !== undefined);
  if (!isReplaced || refIn(pair.source, kind, 'default') !== id) return;
  if (kind === 'issuer') issuersConfig.save(c, issuersConfig.current(pair.source));
  else keysConfig.save(c, keysConfig.current(pair.source));
}
