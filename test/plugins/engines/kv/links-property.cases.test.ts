/**
 * Two people with random policies do random things. Each value names its secret and field, and a model that knows
 * nothing of links records which permissions owners have given. No response may contain a value that these don't cover.
 */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { cases } from '../../../harness/all-cases.ts';

const PATHS = ['a', 'b', 'c', 'd'];
const FIELDS = ['x', 'y', 'z'];
const ROLES = {
  owner: { data: 'create read update patch delete', links: 'read update delete' },
  editor: { data: 'create read update patch delete', links: 'read' },
  writer: { data: 'create update patch', links: 'update delete' },
  partial: { data: 'create read update patch', links: 'update delete' },
  reader: { data: 'read', links: 'update' },
  none: { data: 'deny', links: 'update' },
};
type Role = keyof typeof ROLES;

/** Those that are named twice happen more often. */
const ACTIONS =
  'allow link allow link share share relay template self whole patch patch withdraw delete erase create move copy'.split(
    ' ',
  );

const path = fc.constantFrom(...PATHS);
const field = fc.constantFrom(...FIELDS);
const role = fc.constantFrom(...(Object.keys(ROLES) as Role[]), 'owner', 'editor');
const step = fc.record({
  // The third one is root.
  who: fc.nat(2),
  what: fc.constantFrom(...ACTIONS),
  one: path,
  other: path,
  name: field,
  wanted: field,
  fields: fc.subarray(FIELDS),
});
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

function policyOf(mount: string, roles: readonly Role[]): string {
  const rule = (at: string, capabilities: string, more = '') =>
    `path "${mount}/${at}" {\n capabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}}\n`;
  const own = roles.map((one, at) => {
    const limit = one === 'partial' ? 'readable_fields = ["x"]\n' : '';
    return (
      rule(`data/${PATHS[at]}`, ROLES[one].data, limit) +
      rule(`links/${PATHS[at]}`, ROLES[one].links)
    );
  });
  return [
    ...own,
    rule('metadata/*', 'create delete'),
    rule('move/*', 'update'),
    rule('copy/*', 'update'),
  ].join('');
}

class World {
  /** For each value: its field, and the secrets that store it. */
  readonly values = new Map<string, { field: string; homes: Set<string> }>();
  permissions: { source: string; to: string; fields: readonly string[] }[] = [];
  /** As `path#field`: what somebody who may read and change a secret has put into another of its fields. */
  readonly shown = new Set<string>();
  linkedReads = 0;
  readonly mount: string;
  readonly people: readonly { token: string; roles: readonly Role[] }[];

  constructor(mount: string, people: World['people']) {
    this.mount = mount;
    this.people = people;
  }

  roleOf = (who: number, at: string) => this.people[who]?.roles[PATHS.indexOf(at)] ?? 'owner';

  ask(who: number, method: string, at: string, body?: object) {
    const token = this.people[who]?.token ?? http.vault.rootToken;
    return http.ask(`${method} /v1/${this.mount}/${at}`, body, { 'x-vault-token': token });
  }

  newValue(home: string, name: string): string {
    const value = `value-${this.values.size}-end`;
    this.values.set(value, { field: name, homes: new Set([home]) });
    return value;
  }

  async take(given: Step): Promise<void> {
    const { who, what, one, other, name, wanted, fields } = given;
    const done = async (method: string, at: string, body?: object) => {
      const { status, text } = await this.ask(who, method, at, body);
      expect(status).toBeLessThan(500);
      expect(text).not.toContain('value-');
      return status < 300;
    };
    const link = async (links: object, own?: string) => {
      if (!(await done('PATCH', `data/${one}`, { links }))) return;
      expect(['owner', 'editor']).toContain(this.roleOf(who, one));
      if (own !== undefined) this.shown.add(`${one}#${own}`);
    };
    const without = (source: string, to?: string) =>
      this.permissions.filter((p) => p.source !== source || (to !== undefined && p.to !== to));
    if (what === 'share') {
      await this.take({ ...given, who: 2, what: 'allow', one: other, other: one });
      await this.take({ ...given, what: 'link' });
    } else if (what === 'relay') {
      const third = PATHS.find((at) => at !== one && at !== other) ?? one;
      await this.take({ ...given, who: 2, what: 'share', fields: [] });
      await this.take({
        ...given,
        what: 'share',
        one: third,
        other: one,
        wanted: name,
        fields: [],
      });
    } else if (what === 'link') await link({ [name]: `${other}#${wanted}` });
    else if (what === 'template') await link({ [name]: `\${${other}#${wanted}}/\${#z}` }, 'z');
    else if (what === 'self') await link({ [name]: `#${wanted}` }, wanted);
    else if (what === 'whole') await link({ '*': other });
    else if (what === 'patch')
      await done('PATCH', `data/${one}`, { data: { [name]: this.newValue(one, name) } });
    else if (what === 'create') {
      const data = Object.fromEntries(FIELDS.map((each) => [each, this.newValue(one, each)]));
      await done('POST', `data/${one}`, { data });
    } else if (what === 'delete') await done('DELETE', `data/${one}`);
    else if (what === 'erase') {
      if (await done('DELETE', `metadata/${one}`)) this.permissions = without(one);
    } else if (what === 'withdraw') {
      if (await done('DELETE', `links/${one}?to=${other}`)) this.permissions = without(one, other);
    } else if (what === 'allow') {
      if (!(await done('POST', `links/${one}`, { to: [other], fields }))) return;
      assert.equal(this.roleOf(who, one), 'owner');
      this.permissions = [...without(one, other), { source: one, to: other, fields }];
    } else if (
      one !== other &&
      (await done('POST', `${what}/${one}`, { to: `${this.mount}/${other}` }))
    ) {
      for (const { homes } of this.values.values()) if (homes.has(one)) homes.add(other);
      for (const each of FIELDS)
        if (this.shown.has(`${one}#${each}`)) this.shown.add(`${other}#${each}`);
      if (what === 'move') this.moved(who, one, other);
    }
  }

  /** Permissions move with a secret only if the mover could have given them. */
  moved(who: number, from: string, to: string): void {
    const owns = (at: string) => this.roleOf(who, at) === 'owner';
    this.permissions = this.permissions.flatMap((p) => {
      if (p.source === from) return owns(from) && owns(to) ? [{ ...p, source: to }] : [];
      return p.to === from && owns(p.source) ? [p, { ...p, to }] : [p];
    });
  }

  async checkReads(who: number, query: string): Promise<void> {
    for (const at of PATHS) {
      const { text, json } = await this.ask(
        who,
        'GET',
        `data/${at}?skip_broken_links=true${query}`,
      );
      for (const value of text.match(/value-\d+-end/g) ?? []) {
        assert.doesNotMatch(this.roleOf(who, at), /writer|none/);
        if (this.roleOf(who, at) === 'partial') assert(json.data.data.x.includes(value));
        const { field: name = '', homes = new Set() } = this.values.get(value) ?? {};
        if (homes.has(at)) continue;
        const given = this.permissions.filter((p) => homes.has(p.source) && p.to === at);
        const covering = given.filter(
          ({ source, fields }) =>
            fields.length === 0 || fields.includes(name) || this.shown.has(`${source}#${name}`),
        );
        assert(covering.length > 0, `nobody has allowed ${name} at ${at}`);
        this.linkedReads++;
      }
    }
  }

  /** What a program gets of each secret, and the number by which it notices a change. */
  seen() {
    return Promise.all(
      PATHS.map(async (at) => {
        const { status, json } = await this.ask(2, 'GET', `data/${at}`);
        const metadata = await this.ask(2, 'GET', `metadata/${at}`);
        return {
          at,
          value: JSON.stringify([status, json.data?.data]),
          version: metadata.json.data?.current_version,
        };
      }),
    );
  }
}

it('nobody reads a value that no owner allowed, and each change of a linked value has a new number', async () => {
  let [runs, linkedReads] = [0, 0];
  const roles = fc.array(role, { minLength: PATHS.length, maxLength: PATHS.length });
  const steps = fc.array(step, { minLength: 15, maxLength: 30 });
  await fc.assert(
    fc.asyncProperty(fc.tuple(roles, roles), steps, async (all, taken) => {
      const mount = `run${runs++}`;
      await http.ask(`POST /v1/sys/mounts/${mount}`, { type: 'kv-v2' });
      const people = [];
      for (const one of all)
        people.push({ roles: one, token: await http.vault.tokenWith(policyOf(mount, one)) });
      const world = new World(mount, people);
      const [first] = taken as [Step];
      for (const one of PATHS.slice(0, 3))
        await world.take({ ...first, who: 2, what: 'create', one });
      let before = await world.seen();
      for (const [count, next] of taken.entries()) {
        await world.take(next);
        await world.checkReads(count % 3, '');
        await world.checkReads(2, `&version=${count % 4}`);
        const after = await world.seen();
        const unnoticed = after.filter(
          ({ at, value, version }, n) =>
            value !== before[n]?.value &&
            version === before[n]?.version &&
            !(next.what === 'delete' && at === next.one),
        );
        expect(unnoticed).toEqual([]);
        before = after;
      }
      linkedReads += world.linkedReads;
    }),
    { numRuns: cases(8, 30) },
  );
  expect(linkedReads).toBeGreaterThan(cases(0, 30));
});
