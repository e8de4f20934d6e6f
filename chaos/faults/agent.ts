import { z } from 'zod';
import { agentOutOfSpace, serviceCutOff, serviceDown } from '../evidence/services.ts';
import { control, defineFault } from './fault.ts';

const ofAgent = {
  danger: 'mild' as const,
  targets: 'none' as const,
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['agent.files'] as const,
};

export const agentKilled = defineFault({
  ...ofAgent,
  name: 'agent-killed',
  summary: 'ends the agent that writes secrets to files (SIGKILL), and starts it again',
  evidence: serviceDown('agent'),
  async inject({ cluster, undo }) {
    const agent = control(cluster, 'agent');
    undo('start the agent again', () => agent.start());
    await agent.kill();
  },
});

export const agentCutOff = defineFault({
  ...ofAgent,
  name: 'agent-cut-off',
  summary: 'keeps all bytes between the agent and the nodes from arriving',
  evidence: serviceCutOff('agent'),
  async inject({ cluster, undo }) {
    const agent = control(cluster, 'agent');
    undo('connect the agent again', () => agent.connect());
    await agent.cutOff();
  },
});

export const agentDiskFull = defineFault({
  ...ofAgent,
  name: 'agent-disk-full',
  summary: 'leaves no space for the files of the agent: what it writes is cut off in its midst',
  evidence: agentOutOfSpace,
  async inject({ cluster, undo }) {
    const agent = control(cluster, 'agent');
    undo('give the agent its space back', () => agent.free());
    await agent.fill();
  },
});
