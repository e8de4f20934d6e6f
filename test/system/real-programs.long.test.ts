import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hasLoopbackNetwork } from '../harness/loopback-network.ts';
import { hasHashicorpVault, VAULT_VERSIONS } from '../harness/servers/hashicorp-vault.ts';
import { startAgent } from './real-programs/agent.ts';
import { startCosign } from './real-programs/cosign.ts';
import {
  type Deployment,
  deploy,
  hasClientProgram,
  type Program,
} from './real-programs/deployment.ts';
import { hasKeyPlugin, startEncryptedMariadb } from './real-programs/mariadb.ts';
import { startOpenTofu } from './real-programs/opentofu.ts';

const PROGRAMS = [
  ...VAULT_VERSIONS.flatMap((version) =>
    (['template', 'exec', 'proxy'] as const).map((delivery) => ({
      name: `Vault ${version} ${delivery === 'proxy' ? delivery : `agent with ${delivery}`}`,
      isInstalled: hasHashicorpVault,
      start: (deployment: Deployment) => startAgent(deployment, delivery, version),
    })),
  ),
  { name: 'MariaDB', isInstalled: hasKeyPlugin, start: startEncryptedMariadb },
  { name: 'OpenTofu', isInstalled: hasClientProgram('tofu'), start: startOpenTofu },
  { name: 'cosign', isInstalled: hasClientProgram('cosign'), start: startCosign },
];

describe.runIf(hasLoopbackNetwork())('unchanged programs for Vault, on one cluster', () => {
  // oxlint-disable-next-line no-restricted-globals -- tests run on Node 24
  const stack = new AsyncDisposableStack();
  const running = new Map<string, Program>();
  let deployment: Deployment;
  beforeAll(async () => {
    deployment = await deploy(stack);
  });
  afterAll(() => stack.disposeAsync());

  function testEach(sentence: string, event?: (program: Program) => Promise<void>): void {
    for (const { name, isInstalled, start } of PROGRAMS) {
      test.runIf(isInstalled)(`${name} ${sentence}`, async () => {
        expect.hasAssertions();
        const program = running.get(name) ?? (await start(deployment));
        running.set(name, program);
        await event?.(program);
        await program.expectWorking();
      });
    }
  }

  testEach('works with few rights');
  testEach('recovers from a revoked token', (program) => program.expectRevocation());

  describe("after a rotation of the cluster's key", () => {
    beforeAll(async () => {
      await deployment.write('sys/rotate');
    });
    testEach('changes its own key or credential', (program) => program.expectRotation());
  });

  describe('after the leader was killed', () => {
    beforeAll(() => deployment.failOver());
    testEach('continues unaided');
  });
});
