import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { awsEngine, azureEngine } from '../../../../src/plugins/engines/index.ts';
import { hasHvac, PYTHON } from '../../../harness/python-modules.ts';
import { startMicrosoftGraph } from '../../../harness/servers/microsoft-graph.ts';
import { hasMoto, MOTO_ACCOUNT, startMoto } from '../../../harness/servers/moto.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { startTlsVault } from '../../../harness/tls-vault.ts';

const program = fileURLToPath(new URL('clouds.py', import.meta.url));

it.runIf(hasMoto() && hasHvac())(
  'programs that were written for Vault get credentials for AWS and Azure',
  async () => {
    await using moto = await startMoto();
    await using graph = await startMicrosoftGraph();
    const [own, shop] = [graph.addApplication(), graph.addApplication()];
    const key = await moto.addUser('vault', ['iam:*', 'sts:*']);
    await moto.ask('iam', 'CreateRole', {
      RoleName: 'deploy',
      AssumeRolePolicyDocument: JSON.stringify({
        Version: '2012-10-17',
        Statement: [{ Effect: 'Allow', Principal: { AWS: '*' }, Action: 'sts:AssumeRole' }],
      }),
    });
    await using tls = await startTlsVault([awsEngine(), azureEngine()]);
    tls.vault.clock.nowMs = Date.now();
    const ca = join(temporaryFolder(), 'ca.pem');
    writeFileSync(ca, tls.identity.ca);
    const child = spawn(PYTHON, [program]);
    const world = {
      address: tls.address,
      token: tls.vault.rootToken,
      ca,
      key,
      aws: moto.url,
      role: `arn:aws:iam::${MOTO_ACCOUNT}:role/deploy`,
      azure: {
        tenant_id: graph.tenantId,
        client_id: own.appId,
        client_secret: graph.addSecret(own).secretText,
        custom_endpoint: { authority: graph.url, graph: graph.url },
      },
      application: shop.id,
    };
    child.stdin.end(JSON.stringify(world));
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
    expect(err.replace(/.*Warning.*\n.*\n/g, '')).toBe('');
    expect(JSON.parse(out)).toEqual({
      times: { lease: '30m0s', lease_max: '2h0m0s' },
      role: ['assumed_role', [world.role], 1200],
      roles: ['deploy'],
      session: [900, false, ['access_key', 'arn', 'secret_key', 'security_token', 'session_token']],
      sts: 'deploy',
      user: [1800, true, null],
      renewed: 3600,
      rotated: true,
      gone: 'InvalidRequest',
      azure: 'subscription',
      'azure roles': ['shop'],
      secret: ['client_id', 'client_secret'],
    });
  },
);
