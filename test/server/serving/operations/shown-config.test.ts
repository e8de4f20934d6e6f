import { expect, it } from 'vitest';
import { parseNodeConfig } from '../../../../src/server/index.ts';
import { describeConfig } from '../../../../src/server/serving/operations/describe-config.ts';

it('the reported configuration has nothing that is secret or leads to a secret', () => {
  const canary = (name: string) => `canary-${name}`;
  const config = parseNodeConfig(
    JSON.stringify({
      name: 'n1',
      dataDir: '/data',
      api: { listen: '127.0.0.1:8200' },
      peer: { listen: '127.0.0.1:8201' },
      join: { tokenFile: canary('join'), addresses: ['127.0.0.1:8300'] },
      seal: {
        slots: [
          {
            name: 'hsm',
            kind: 'pkcs11',
            module: canary('module'),
            token: canary('token'),
            serial: 'canary',
            pinFile: canary('pin'),
            environment: { PASSWORD: canary('environment') },
            passEnvironment: ['canary_passed'],
          },
          { name: 'typed', kind: 'pkcs11', module: 'm.so', token: 't', pinPrompt: true },
          { name: 'development', kind: 'dev', path: canary('root') },
        ],
      },
      emergency: {
        webhooks: [
          { name: 'a', to: 'https://hooks.example/canary-hook', tokenFile: canary('hook') },
        ],
      },
      audit: {
        targets: [
          { name: 's', kind: 'http', to: 'https://siem.example/?key=canary', tokenFile: 'canary' },
        ],
      },
      backups: { to: 's3://canary/x', s3: { credentialsFile: canary('s3'), profile: 'canary' } },
    }),
    'for a test',
  );
  expect(JSON.stringify(config).split('canary').length).toBeGreaterThan(14);
  const shown = describeConfig(config);
  expect(JSON.stringify(shown)).not.toMatch(/canary|pin|environment/i);
  expect(shown).toMatchObject({
    name: 'n1',
    apiAddress: '127.0.0.1:8200',
    slots: [{ name: 'hsm', kind: 'pkcs11' }, { name: 'typed' }, { kind: 'dev' }],
    settings: { 'raft.tickMs': '50', 'limits.connectionsMax': '8192' },
  });
});
