import { expect, it } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import { rule, tenantsVault } from './guests.ts';

const NAMESPACES = ['', 'a', 'a/b', 'c'];
const STEPS = 60;

interface Person {
  readonly namespace: string;
  readonly token: string;
  /** The entity's own id, and those that were merged into it. People share it after a merge. */
  entity: { readonly ids: string[]; isActive: boolean };
}

interface Group {
  readonly namespace: string;
  readonly id: string;
  members: readonly string[];
  policy: 'allow' | 'deny' | 'none';
}

const isWithin = (outer: string, inner: string) =>
  outer === '' || `${inner}/`.startsWith(`${outer}/`);

/** From the person's namespace down to the target, the first one whose groups have a policy for them decides. */
function mayRead(groups: readonly Group[], { namespace, entity }: Person, target: string): boolean {
  if (!entity.isActive || !isWithin(namespace, target)) return false;
  const own = new Set<Group>();
  const contains = ({ members }: Group) =>
    [...entity.ids, ...[...own].map(({ id }) => id)].some((id) => members.includes(id));
  for (const _ of groups) for (const group of groups.filter(contains)) own.add(group);
  for (const level of NAMESPACES.filter((one) => isWithin(one, target))) {
    const policies = [...own]
      .filter((group) => group.namespace === level)
      .map(({ policy }) => policy);
    if (policies.includes('deny')) return false;
    if (policies.includes('allow')) return true;
  }
  return false;
}

it.each([1, 2])(
  'two nodes allow what a model of groups does, after each random change (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const below = (count: number) => (random.bytes(1)[0] ?? 0) % count;
    const pick = <Item>(items: readonly Item[]) => items[below(items.length)] as Item;
    await using v = await tenantsVault(NAMESPACES.slice(1));
    const people: Person[] = [];
    let groups: Group[] = [];
    const addGroup = async (namespace: string) => {
      const id = await v.group(namespace, `group-${v.store.revision}`);
      groups.push({ namespace, id, members: [], policy: 'none' });
    };
    for (const namespace of NAMESPACES) {
      await v.policy(namespace, 'allow', rule('*', 'read'));
      await v.policy(namespace, 'deny', rule('*', 'deny'));
      for (const name of ['ana', 'ben']) {
        await addGroup(namespace);
        // Each person has an auth method of their own, so that any two can be merged.
        await v.call('namespace.enableAuth', { path: name, type: 'riddle' }, { namespace });
        const { id, token } = await v.login(namespace, name, [], name);
        people.push({ namespace, token, entity: { ids: [id], isActive: true } });
      }
    }

    async function setMembers(group: Group): Promise<void> {
      const { namespace, id } = group;
      const isLikely = (of: { readonly namespace: string }) =>
        below(isWithin(of.namespace, namespace) ? 3 : 30) === 0;
      const entities = people.filter(isLikely);
      // Groups contain only older ones of their own namespace, so there is no cycle.
      const inner = groups.filter(
        (one, at) => (one.namespace !== namespace || at < groups.indexOf(group)) && isLikely(one),
      );
      const [entityIds, groupIds] = [
        entities.map(({ entity }) => entity.ids[0] ?? ''),
        inner.map((one) => one.id),
      ];
      const policy = pick(['allow', 'allow', 'deny', 'none', 'none'] as const);
      const request = v.groupRequest('', {
        entities: entityIds,
        groups: groupIds,
        policies: [policy],
      });
      const isValid = [...entities, ...inner].every((one) => isWithin(one.namespace, namespace));
      const code = await v.codeOf('identity.putGroupById', { ...request, id }, { namespace });
      expect(code).toBe(isValid ? 'ok' : 'request.invalid');
      if (isValid) Object.assign(group, { members: [...entityIds, ...groupIds], policy });
    }

    async function replace(group: Group): Promise<void> {
      await v.call('identity.deleteGroup', { id: group.id }, { namespace: group.namespace });
      groups = groups.filter((one) => one !== group);
      await addGroup(group.namespace);
    }

    async function toggle({ namespace, entity }: Person): Promise<void> {
      const request = { id: entity.ids[0] ?? '', disabled: entity.isActive };
      await v.call('identity.putEntityById', request, { namespace });
      entity.isActive = !entity.isActive;
    }

    async function merge({ namespace, entity }: Person): Promise<void> {
      const other = people.find((one) => one.namespace === namespace && one.entity !== entity);
      if (other?.entity.isActive !== entity.isActive) return;
      const request = { toId: entity.ids[0] ?? '', fromIds: other.entity.ids };
      await v.call('identity.mergeEntities', request, { namespace });
      entity.ids.push(...other.entity.ids);
      other.entity = entity;
    }

    let allowedAsGuest = 0;
    for (let step = 0; step < STEPS; step++) {
      const kind = below(20);
      if (kind === 0) await merge(pick(people));
      else if (kind <= 2) await toggle(pick(people));
      else if (kind <= 4) await replace(pick(groups));
      else await setMembers(pick(groups));
      for (const person of people)
        for (const namespace of NAMESPACES) {
          const call = below(2) === 0 ? v.call : v.callOther;
          const read = call(
            'kv.get',
            { mount: 'kv', path: 'db' },
            { namespace, token: person.token },
          );
          const code = await read.then(
            () => 'ok',
            (error: { code: string }) => error.code,
          );
          const isAllowed = mayRead(groups, person, namespace);
          expect(code, `step ${step} in "${namespace}"`).toBe(
            isAllowed ? 'ok' : 'auth.permission-denied',
          );
          if (isAllowed && !mayRead(groups, person, person.namespace)) allowedAsGuest++;
        }
    }
    expect(allowedAsGuest).toBeGreaterThan(10);
  },
);
