import { afterAll, beforeAll, expect, it } from 'vitest';
import { plugins } from '../../../../src/server/plugins.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { cases } from '../../../harness/all-cases.ts';
import { similarNames } from '../../../harness/similar-names.ts';
import { sourcesOfPeople } from './people.ts';
import { sourcesOfPrograms } from './programs.ts';
import type { Mount } from './subject-source.ts';

const methods = plugins().filter(({ kind, hostsExternal }) => kind === 'auth' && !hostsExternal);
const sources = [...sourcesOfPeople, ...sourcesOfPrograms];
const names = new Set(Array.from({ length: cases(1, 6) }, (_, seed) => similarNames(seed)).flat());
let http: HttpVault;

beforeAll(async () => {
  http = await startHttpVault(methods);
});
afterAll(() => http[Symbol.asyncDispose]());

it('every auth method has a source of subjects', () => {
  // An emergency token has no entity.
  const tested = new Set(['emergency', ...sources.map(({ type }) => type)]);
  expect(tested).toEqual(new Set(['token', ...methods.map(({ type }) => type)]));
});

for (const [at, source] of sources.entries()) {
  const { type, variant = 'usual', canRun = true, form = /(?:)/, refused = /(?!)/ } = source;
  const { subjectOf = (name) => name } = source;

  it.runIf(canRun)(`subjects and entities match one to one: ${type}, ${variant}`, async () => {
    if (type !== 'token') await http.ask(`POST /v1/sys/auth/at-${at}`, { type });
    const enter = await source.start(mountAt(`auth/at-${at}`));
    const possible = [...names].filter((name) => form.test(name));
    const firstOfSubject = new Map<string, string>();
    const firstOfEntity = new Map<string, string>();
    const faults: (readonly string[])[] = [];
    // The first names come again, because the later ones must not have taken their entities.
    for (const name of [...possible, ...possible.slice(0, 10)]) {
      const entity = await enter(name);
      if (Boolean(entity) === refused.test(name))
        faults.push([entity ? 'let in' : 'refused', name]);
      if (!entity) continue;
      const sameSubject = firstOfSubject.get(subjectOf(name));
      const sameEntity = firstOfEntity.get(entity);
      if (sameEntity !== sameSubject)
        faults.push(
          sameEntity === undefined
            ? ['split', name, sameSubject ?? '']
            : ['merged', name, sameEntity],
        );
      firstOfSubject.set(subjectOf(name), sameSubject ?? name);
      firstOfEntity.set(entity, sameEntity ?? name);
    }
    expect(faults.map((fault) => JSON.stringify(fault))).toEqual([]);
    expect(firstOfEntity.size).toBeGreaterThan(2);
  });
}

function mountAt(path: string): Mount {
  return {
    http,
    path,
    nowMs: () => http.vault.clock.nowMs,
    async write(below, body) {
      const { status, text } = await http.ask(`POST /v1/${path}/${below}`, body);
      if (status >= 300) throw new Error(text);
    },
    async login(body, below = 'login') {
      const { json } = await http.ask(`POST /v1/${path}/${below}`, body, { 'x-vault-token': '' });
      return json.auth?.entity_id;
    },
  };
}
