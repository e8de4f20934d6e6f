import type { EntityRecord } from '../../../vault/identity/index.ts';
import {
  type MessageSpec,
  message,
  type NamespaceRef,
  type Outlet,
  type Plugin,
  type ReadContext,
  UNKNOWN_PERSON,
} from '../../../vault/index.ts';
import { deletedNamespacesIn, namespacesWithin } from '../../../vault/namespaces/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';

/** Limit for each list of a response. Outlets beyond it are counted, and paused like the others. */
const LISTED_MAX = 1000;

const outlet = message('LeaverOutlet', {
  kind: { type: 'string', about: '"sync", "sync-destination" or "rotation-hook"' },
  namespace: { type: 'string', about: 'Its namespace, from the root' },
  secret: {
    type: 'string',
    sensitive: true,
    about:
      'The secret with its mount; only the mount if you may not list it; empty for a destination',
  },
  target: {
    type: 'string',
    about: 'The type and name of the destination, or the host of the hook',
  },
  paused: { type: 'bool', about: 'Whether it is paused now' },
});

export const outletFields = {
  outlets: {
    type: { list: { message: outlet } },
    about: `The first ${LISTED_MAX} syncs, destinations and rotation hooks that the user has set up. Offboarding pauses all of them`,
  },
  outletCount: { type: 'uint32', about: 'How many there are' },
  unattributedOutlets: {
    type: { list: { message: outlet } },
    about: `The first ${LISTED_MAX} that continue because nobody knows who set them up: a release before 0.3.0 stored them, or the token had no entity`,
  },
  unattributedCount: { type: 'uint32', about: 'How many of those there are' },
} as const satisfies MessageSpec;

export interface FoundOutlet extends Outlet {
  readonly namespace: NamespaceRef;
}

export interface PersonalOutlets {
  readonly own: readonly FoundOutlet[];
  /** Those that are running, and that may be anybody's. */
  readonly unattributed: readonly FoundOutlet[];
}

/** Finds what keeps sending secrets for a person, in their namespace and those below it. */
export async function outletsOf(
  storage: StorageView,
  plugins: readonly Plugin[],
  top: NamespaceRef,
  { id, mergedIds }: EntityRecord,
): Promise<PersonalOutlets> {
  const ids = new Set([id, ...mergedIds]);
  const own: FoundOutlet[] = [];
  const unattributed: FoundOutlet[] = [];
  for await (const namespace of withDeleted(storage, top))
    for (const { outlets } of plugins)
      for await (const found of outlets?.(storage, namespace.uuid) ?? []) {
        const { setUpBy = [UNKNOWN_PERSON], isPaused = false } = found;
        if (setUpBy.some((one) => ids.has(one))) own.push({ ...found, namespace });
        else if (!isPaused && setUpBy.includes(UNKNOWN_PERSON))
          unattributed.push({ ...found, namespace });
      }
  return { own, unattributed };
}

/** The fields of a response. The right to offboard people shows no name that a list would hide. */
export function describeOutlets(
  { secrets }: Pick<ReadContext, 'secrets'>,
  { own, unattributed }: PersonalOutlets,
) {
  const described = ({ kind, namespace, secret, target, isPaused = false }: FoundOutlet) => {
    const name = secret && secrets.isListed({ ...secret, namespace }) ? secret.path : '';
    const path = secret === undefined ? '' : `${secret.mount.path}/${name}`;
    return { kind, namespace: namespace.path, secret: path, target, paused: isPaused };
  };
  return {
    outlets: own.slice(0, LISTED_MAX).map(described),
    outletCount: own.length,
    unattributedOutlets: unattributed.slice(0, LISTED_MAX).map(described),
    unattributedCount: unattributed.length,
  };
}

async function* withDeleted(storage: StorageView, top: NamespaceRef): AsyncIterable<NamespaceRef> {
  for await (const namespace of namespacesWithin(storage, top)) {
    yield namespace;
    yield* deletedNamespacesIn(storage, namespace);
  }
}
