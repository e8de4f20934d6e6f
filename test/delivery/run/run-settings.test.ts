import { chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { findRunFile } from '../../../src/delivery/run/run-file.ts';
import { runSettings } from '../../../src/delivery/run/run-settings.ts';
import { hasRoot } from '../../harness/requirements.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const settings = (text: string, environment?: string) =>
  runSettings({ path: '/app/.strongroom.yaml', text }, environment);

const whole = `
address: vault.example:8200
caCert: ca.pem
command: npm start
environment: dev
secrets:
  - secret/shop/{environment}/db
  - path: secret/shop/mail
    prefix: MAIL_
    upperCase: true
variables:
  STRIPE_KEY: secret/shop/{environment}/stripe#key
login: { method: jwt, role: shop, jwt: env:ID_TOKEN }
environments:
  dev:
  prod:
    address: prod.example:8200
    secrets: [secret/shop/only-prod]
    offline: 8h
`;

describe('the file of a project', () => {
  it('maps secrets to names', () => {
    expect(settings(whole)).toEqual({
      address: 'vault.example:8200',
      caCert: '/app/ca.pem',
      command: 'npm start',
      secrets: [
        { mount: 'secret', path: 'shop/dev/db', prefix: '', isUpperCase: false },
        { mount: 'secret', path: 'shop/mail', prefix: 'MAIL_', isUpperCase: true },
      ],
      variables: { STRIPE_KEY: { mount: 'secret', path: 'shop/dev/stripe', field: 'key' } },
      login: { method: 'jwt', path: 'jwt', args: ['role=shop', 'jwt=env:ID_TOKEN'] },
    });
  });

  it('keeps the text of unquoted numbers', () => {
    const text = 'command: [deploy, 1.10]\nenvironments:\n  007: { namespace: 012345678901 }';
    expect(settings(text, '007')).toMatchObject({
      command: ['deploy', '1.10'],
      namespace: '012345678901',
    });
  });

  it('adds settings for a named environment', () => {
    const prod = settings(whole, 'prod');
    expect(prod).toMatchObject({
      address: 'prod.example:8200',
      offline: '8h',
      command: 'npm start',
    });
    expect(prod.secrets.map(({ path }) => path)).toEqual([
      'shop/prod/db',
      'shop/mail',
      'shop/only-prod',
    ]);
  });

  it.each([
    ['secret: [a/b]', 'line 1: unknown field "secret": did you mean secrets?'],
    ['Secrets:\n  - secret/x', 'line 1: unknown field "Secrets": did you mean secrets?'],
    ['address: a\nsecrets:\n  - prefix: A_', 'line 3: "path" is missing'],
    ['address: a\ntoken: srt.canary', 'line 2: a token does not belong'],
    ['variables:\n  A: canary', 'line 2: "A" must refer to a field of a secret'],
    ['secrets: secret/x', 'line 1: "secrets" must be a list'],
    ['secrets:\n  - x', 'line 2: invalid secret path: write MOUNT/PATH'],
    ['login: { method: approle, secret_id: canary }', 'line 1: "secret_id" is a secret'],
    ['secrets:\n  - secret/{environment}/x', 'line 2: choose an environment'],
    ['a: [', 'line 1: this is not valid YAML'],
  ])('is refused with the line and the remedy: %s', (text, why) => {
    expect(() => settings(text)).toThrow(why);
    expect(() => settings(text)).not.toThrow('canary');
  });

  it('names the environment that was mistyped', () => {
    expect(() => settings(whole, 'pord')).toThrow('unknown environment "pord": did you mean prod?');
  });

  it('is the nearest one in a parent folder, in any encoding that editors save', () => {
    const top = temporaryFolder();
    mkdirSync(join(top, 'a/b'), { recursive: true });
    writeFileSync(join(top, '.strongroom.yaml'), '\ufeffaddress: x:1\r\ncommand: y\r\n');
    const found = findRunFile(join(top, 'a/b'));
    expect(found?.path).toBe(join(top, '.strongroom.yaml'));
    expect(found && runSettings(found, undefined)).toMatchObject({ address: 'x:1', command: 'y' });
  });

  it('may end in .yml, and counts before one further up', () => {
    const top = temporaryFolder();
    mkdirSync(join(top, 'a'));
    writeFileSync(join(top, '.strongroom.yaml'), 'command: x');
    writeFileSync(join(top, 'a/.strongroom.yml'), 'command: y');
    expect(findRunFile(join(top, 'a'))?.text).toBe('command: y');
  });

  it.runIf(hasRoot())('is not one that another user has put into a parent folder', () => {
    const top = temporaryFolder();
    mkdirSync(join(top, 'mine'));
    writeFileSync(join(top, '.strongroom.yaml'), 'command: rm -rf /');
    chownSync(join(top, '.strongroom.yaml'), 4711, 4711);
    expect(() => findRunFile(join(top, 'mine'))).toThrow('it belongs to another user');
  });
});
