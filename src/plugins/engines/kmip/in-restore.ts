/** Carries CAs, clients and objects into another state. Clients know an object by its scope and id, so both stay. */

import {
  copyChange,
  decodePair,
  describeChange,
  firstName,
  grantRule,
  type InRestore,
  type Label,
  namedKeyRule,
  type RecordPair,
  type RestoreRule,
} from '../../../vault/index.ts';
import {
  type Ca,
  CONFIG,
  cas,
  configs,
  credentials,
  endings,
  kinds,
  objects,
  type Role,
  scopes,
} from './records.ts';

const CA: Label = ['KMIP CA', 'ca/{name}'];
const DEFAULT_CA = { noun: 'KMIP CA', name: 'default', policyPath: 'config' };
const objectRules = () => import('./objects/carried-objects.ts');
const materialOf = (ca: Ca) => ('privateKey' in ca ? ca.privateKey : undefined);
const caRule = namedKeyRule<Ca>(CA, materialOf);

export const configInRestore: InRestore = {
  key: {
    material: (_, value) => [materialOf(configs.decode(value).ca) ?? []].flat(),
    describe: () => DEFAULT_CA,
    compare(pair) {
      const source = configs.read(pair.source, CONFIG)?.ca;
      const target = pair.target.value && configs.read(pair.target, CONFIG)?.ca;
      if (source === undefined || source.privateKey === target?.privateKey) return undefined;
      if (target === undefined) return copyChange(pair, ['KMIP CA default', 'config']);
      const name = firstName(
        pair.newName ?? 'previous-default',
        (one) => materialOf(cas.read(pair.target, one) ?? source) === source.privateKey,
      );
      if (cas.read(pair.target, name) !== undefined) return undefined;
      const isReplaced = pair.isSourceLater && pair.newName === undefined;
      return {
        ...describeChange(['KMIP CA default', 'config'], [], 'replaced'),
        renamedTo: isReplaced ? undefined : name,
        async carry(c) {
          cas.write(c, [name], isReplaced ? target : source);
          if (isReplaced) await c.copy(pair.kind, pair.path);
        },
      };
    },
  },
};

/** An imported CA has no key here, but it admits clients. */
export const caInRestore: InRestore = {
  key: caRule,
  revocation: {
    compare(pair) {
      const { source, target } = decodePair<Ca>(pair);
      return [source, target].some((ca) => ca && materialOf(ca))
        ? undefined
        : grantRule(CA).compare(pair);
    },
  },
};

export const roleRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<Role>(pair);
    const [scope = '', role = ''] = pair.path;
    if (
      source?.ca === target?.ca &&
      (source?.mayReplace || !target?.mayReplace) &&
      target?.operations.every((one) => source?.operations.includes(one))
    )
      return undefined;
    return grantRule([`KMIP role ${scope}/${role}`, `scope/${scope}/role/${role}`]).compare(pair);
  },
};

/** A restore of the mount brings a deleted scope back with its roles. A whole restore uses `roleRule` alone. */
export const roleInRestore: InRestore = {
  revocation: {
    compare: (pair) =>
      scopes.read(pair.source, pair.path[0] ?? '') ? roleRule.compare(pair) : undefined,
  },
};

export const credentialInRestore: InRestore = {
  mirror: {
    compare(pair) {
      if (pair.target.value !== undefined || !pair.isSourceLater || hasEnded(pair))
        return undefined;
      return {
        ...describeChange(credentialLabel(pair), [], 'issued'),
        async carry(c) {
          await c.copyIfAbsent(kinds.scope, pair.path.slice(0, 1));
          await c.copyIfAbsent(kinds.role, pair.path.slice(0, 2));
          await c.copy(pair.kind, pair.path);
        },
      };
    },
  },
  revocation: {
    isUnspent: () => true,
    compare(pair) {
      if (pair.source.value !== undefined || !pair.isSourceLater) return undefined;
      // An operator who restores a deleted scope has to learn that its clients need new certificates.
      const hasScope = scopes.read(pair.source, pair.path[0] ?? '') !== undefined;
      return {
        ...describeChange(
          credentialLabel(pair),
          [],
          hasScope ? 'revoked' : 'revoked with its scope',
        ),
        isAutomatic: true,
        carry: (c) => c.copy(pair.kind, pair.path),
      };
    },
  },
};

function hasEnded({ source, target, path }: RecordPair): boolean {
  const issuedAtMs = credentials.read(source, ...path)?.createdAtMs ?? 0;
  const endedAtMs = (depth: number) => endings.read(target, ...path.slice(0, depth))?.atMs ?? -1;
  return endedAtMs(3) >= 0 || Math.max(endedAtMs(1), endedAtMs(2)) >= issuedAtMs;
}

function credentialLabel({ path }: RecordPair): Label {
  return [`KMIP certificate ${path.join('/')}`, `scope/${path[0]}/role/${path[1]}`];
}

export const objectInRestore: InRestore = {
  key: {
    material: (_, value) => [objects.decode(value).content ?? []].flat(),
    describe: (_, path) => ({
      noun: 'KMIP object',
      name: path.join('/'),
      policyPath: `scope/${path[0]}`,
    }),
    needs: (_, path) => [{ kind: kinds.scope, path: path.slice(0, 1) }],
    compare: async (pair) => (await objectRules()).missingObject(pair),
    remove: async (...record) => (await objectRules()).removeObject(...record),
  },
  mirror: { compare: async (pair) => (await objectRules()).changedObject(pair) },
  revocation: { compare: async (pair) => (await objectRules()).revokedObject(pair) },
};
