import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withEnvironment } from '../../src/client/environment.ts';
import { connect } from '../../src/client/index.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const usual = { STRONGROOM_ADDR: 'a.example, https://[::1]:8300/', STRONGROOM_TOKEN: 'srt.a\n' };

test('a client without addresses takes the variables of the command line', () => {
  const file = join(temporaryFolder(), 'ca.pem');
  writeFileSync(file, 'PEM');
  const environment = {
    ...usual,
    STRONGROOM_CACERT: file,
    STRONGROOM_NAMESPACE: '/acme/',
    STRONGROOM_REGION: 'eu',
    STRONGROOM_CONSUMER: 'billing',
    STRONGROOM_TIMEOUT: '1m',
    STRONGROOM_INSECURE_PLAINTEXT: 'true',
  };
  expect(withEnvironment({}, environment)).toEqual({
    addresses: ['a.example:8200', 'https://[::1]:8300'],
    token: 'srt.a',
    ca: 'PEM',
    caFile: file,
    namespace: 'acme',
    region: 'eu',
    consumer: 'billing',
    timeoutMs: 60_000,
    insecurePlaintext: true,
  });
  const own = { token: 'own', ca: 'own', namespace: '', insecurePlaintext: false };
  expect(withEnvironment(own, environment)).toMatchObject(own);
});

test('the token of the environment is not used with other addresses, or with a login', () => {
  const addresses = ['b.example:8200'];
  expect(withEnvironment({ addresses }, usual)).toEqual({ addresses });
  expect(withEnvironment({ login: { method: 'aws', role: 'shop' } }, usual).token).toBeUndefined();
});

test.each([
  ['STRONGROOM_ADDR', ''],
  ['STRONGROOM_ADDR', 'http://a.example:8200'],
  ['STRONGROOM_CACERT', 'missing.pem'],
  ['STRONGROOM_TOKEN', 'srt.a b'],
  ['STRONGROOM_TIMEOUT', 'soon'],
])('the error for %s="%s" names the variable', (name, value) => {
  expect(() => withEnvironment({}, { ...usual, [name]: value })).toThrow(name);
});

test('`connect` says what to set if there is no address', async () => {
  await expect(connect()).rejects.toThrow('Set STRONGROOM_ADDR');
  await expect(connect({})).rejects.toMatchObject({ code: 'request.invalid' });
});
