import { forEachToken, withToken } from '../tokens.ts';
import { ENGINE_HSM, isOffline, type TokenEvidence } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

/** Records the token's details, and the objects in it that do not belong to this cluster. */
export const inspectToken: Action<'inspect-token'> = async (work) => {
  const facts = await work.environment.sealFacts();
  const tokens: TokenEvidence[] = [];
  const gone = await forEachToken(work, async (slot) => {
    const known = await managedLabels(work, slot.name);
    const found = await withToken(work, slot, async (token) => {
      const { firmware, objects } = await token.inventory();
      const { label, serial, manufacturer, model } = token.info;
      const names = objects.map(({ kind, label: name }) => `${kind} "${name}"`);
      // Before the cluster is founded, no object belongs to it, whatever its name is.
      const own = facts === undefined ? undefined : `strongroom/${facts.clusterId}/`;
      const foreign = names.filter((_, at) => {
        const name = objects[at]?.label ?? '';
        return (own === undefined || !name.startsWith(own)) && !known.includes(name);
      });
      return { label, serial, manufacturer, model, firmware, objects: names, foreign };
    });
    tokens.push({ slot: slot.name, ...found });
  });
  printTokens(work, tokens);
  return { tokens, ...gone };
};

/** Returns the labels of the HSM's keys that the vault already manages, or that an offline script uses. */
async function managedLabels(work: Work, slot: string): Promise<readonly string[]> {
  if (!slot.startsWith(ENGINE_HSM)) return [];
  const { environment, firstToken, script } = work;
  if (isOffline(script))
    return script.steps
      .filter((step) => step.slot === slot && step.key !== '')
      .map(({ key }) => key);
  const token = await firstToken();
  const { keys } = await environment.call('hsm.listKeys', {}, token);
  const labels: string[] = [];
  for (const name of keys) {
    const { library, keyLabel } = await environment.call('hsm.getKey', { name }, token);
    if (`${ENGINE_HSM}${library}` === slot) labels.push(keyLabel);
  }
  return labels;
}

function printTokens({ table }: Work, tokens: readonly TokenEvidence[]): void {
  for (const token of tokens) {
    table.report([
      [`Token of slot ${token.slot}`, token.label],
      ['Serial', token.serial],
      ['Device', `${token.manufacturer}, ${token.model}, firmware ${token.firmware}`],
      ['Objects in it', token.objects.length === 0 ? 'nothing' : token.objects.join(', ')],
    ]);
  }
}
