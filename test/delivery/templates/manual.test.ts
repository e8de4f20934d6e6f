import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { environmentFunctions } from '../../../src/delivery/templates/functions/environment.ts';
import { helpers } from '../../../src/delivery/templates/functions/helpers.ts';
import { ConsulTemplate } from '../../../src/delivery/templates/index.ts';

const manual = readFileSync('docs/reference/templates.md', 'utf8');
const [before = '', sprig = '', differences = ''] = manual.split(/^##+ (?:sprig|Differences)$/m);
const namesIn = (text: string) => new Set(Array.from(text.matchAll(/`(\w+)/g), ([, name]) => name));
const all = Object.keys({ ...helpers(() => 0), ...environmentFunctions({}) });

test('the manual names each function', () => {
  const [plain, ofSprig] = [namesIn(before), namesIn(sprig)];
  const isTold = (name: string) => {
    if (!name.startsWith('sprig_')) return plain.has(name);
    const own = name.slice(6);
    const must = /^must_?(.)(.*)$/.exec(own);
    return ofSprig.has(own) || ofSprig.has(`${must?.[1]?.toLowerCase()}${must?.[2]}`);
  };
  expect(all.filter((name) => !isTold(name))).toEqual([]);
});

test('each function of sprig that the manual names exists', () => {
  const rows = sprig.split('\n').filter((line) => line.startsWith('| ') && line.includes('`'));
  const missing = [...namesIn(rows.join('\n'))].filter((name) => !all.includes(`sprig_${name}`));
  expect(missing).toEqual([]);
});

test('what the manual calls missing is refused with a reason', () => {
  const [list = ''] = differences.split('**More works.**');
  const names = [...namesIn(list)].map((name) =>
    /^(?:getHost|semver|shuffle|toDate|b32dec)/.test(name ?? '') ? `sprig_${name}` : name,
  );
  expect(names.length).toBeGreaterThan(15);
  for (const name of names) {
    const read = () => new ConsulTemplate(`{{ ${name} "a" }}`, { env: {} });
    expect(read).toThrow(new RegExp(`^line 1: ${name} `));
  }
});

test('the example of the manual renders', () => {
  const [, example = ''] = /```\n(\[database\][^]*?)```/.exec(manual) ?? [];
  const answers: Readonly<Record<string, object>> = {
    'kv/shop/db': { user: 'shop', password: 'a"b' },
    'kv/shop/limits': { orders: 5, carts: 2 },
  };
  const result = new ConsulTemplate(example, { env: {} }).render(({ path }) => ({
    data: { data: answers[path] },
  }));
  expect('bytes' in result && result.bytes.toString()).toBe(
    '[database]\nuser     = shop\npassword = "a\\"b"\ncarts = 2\norders = 5\n',
  );
});
