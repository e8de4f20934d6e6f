import { expect, it } from 'vitest';
import { startHttpVault } from './http-vault.ts';

it('a recursive list names each item by its whole path', async () => {
  await using http = await startHttpVault();
  const paths = ['secret/billing/db', 'secret/shop/db'];
  for (const path of paths) {
    const [mount, ...inside] = path.split('/');
    await http.ask(`POST /v1/${mount}/data/${inside.join('/')}`, { data: { password: 'first' } });
    expect((await http.ask(`POST /v1/sys/leaks/found/${path}`, {})).status).toBeLessThan(300);
  }
  const { data } = (await http.ask('LIST /v1/sys/leaks/found')).json;
  expect(data.keys).toEqual(paths);
  expect(Object.keys(data.key_info)).toEqual(paths);
});
