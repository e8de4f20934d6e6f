import type { RecordedNode } from './recorded-node.ts';
import { command, hasSucceeded, nameOf, type Step } from './steps.ts';

/** Turns dual control on. @returns steps that show that it is enforced. */
export async function enableDualControl(
  node: RecordedNode,
  shares: readonly string[],
): Promise<readonly Step[]> {
  await runWithConsent(node, shares, command('operator dual-control enable'));
  return [
    command('operator dual-control status'),
    { call: 'seal.setDualControl', request: { enabled: false }, isRefused: true },
    { call: 'namespace.delete', request: { path: 'arrived' }, isRefused: true },
  ];
}

/** Runs a step that must be refused at first, and succeed once two custodians have consented. */
export async function runWithConsent(
  node: RecordedNode,
  shares: readonly string[],
  step: Step,
): Promise<void> {
  const refusal = await node.run(step);
  const text = JSON.stringify(refusal.out);
  const [, id] = /operator consent ([0-9a-f]{32})/.exec(text) ?? [];
  if (hasSucceeded(refusal) || id === undefined)
    throw new Error(`"${nameOf(step)}" requested no consent: ${text}`);
  for (const share of shares.slice(1))
    await node.must({ call: 'consent.agree', request: { id, share } });
  await node.must(step);
}
