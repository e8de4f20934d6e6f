import { expect, test } from 'vitest';
import { RouteTable } from '../../../src/api/http/route.ts';
import { startHttpVault } from './http-vault.ts';

const patternOf = (template: string) =>
  new RegExp(
    `^${template.replace(/\{(path|mount)\}|\{\w+\}$/g, '.+').replace(/\{\w+\}/g, '[^/]+')}$`,
  );

test("each of the vault's own paths gets the first route whose template fits it", async () => {
  await using http = await startHttpVault();
  const table = new RouteTable(http.face.routes);
  const own = http.face.routes
    .filter(({ template }) => /^(sys|auth|identity|cubbyhole)\//.test(template))
    .filter((route) => !('needsMount' in route && route.needsMount))
    .map((route) => ({ route, pattern: patternOf(route.template) }));
  expect(own.length).toBeGreaterThan(100);
  for (const { verb, template } of own.map(({ route }) => route)) {
    const path = template.replaceAll(/\{\w+\}/g, 'token');
    const first = own.find(({ route, pattern }) => route.verb === verb && pattern.test(path));
    expect(table.find(verb, path, undefined)?.route.template).toBe(first?.route.template);
  }
});
