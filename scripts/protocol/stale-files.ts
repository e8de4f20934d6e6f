import { readFileSync } from 'node:fs';
import { allPlugins } from '../../src/server/plugins.ts';
import type { Operation, Plugin } from '../../src/vault/index.ts';
import { type Group, Messages } from './collect.ts';
import { FieldNumbers } from './field-numbers.ts';
import { callOf, protoFile } from './proto-file.ts';
import { serviceConfigs } from './service-config.ts';

/**
 * Generated files that no longer match the operations' declarations: the protocol files, the list of their
 * field numbers, and the lists of operations that may be repeated.
 */
export function staleFiles(): ReadonlyMap<string, string> {
  const groups = allGroups();
  const operations = groups.flatMap((group) => group.operations);
  const messages = new Messages(groups, homesIn(groups));
  const numbers = new FieldNumbers();
  const files = new Map(
    groups.map((group) => [fileOf(group.name), protoFile(group, messages, numbers)]),
  );
  files.set(FieldNumbers.file, numbers.toString());
  const repeats = operations.map((one) => `  "${one.name}": "${one.repeat}"`).sort();
  files.set('proto/repeats.json', `{\n${repeats.join(',\n')}\n}\n`);
  for (const [file, text] of serviceConfigs(groups)) files.set(file, text);
  return new Map([...files].filter(([file, text]) => readOrNothing(file) !== text));
}

/**
 * One group for each type, which several plug-ins can share. The first describes it. Operations stay in the order of the
 * present file, so that it doesn't change when their sources move.
 */
export function allGroups(): readonly Group[] {
  const plugins: readonly Plugin[] = allPlugins();
  const types = [...new Set(plugins.map(({ type }) => type))].sort();
  return types.flatMap((name) => {
    const own = plugins.filter(({ type }) => type === name);
    const text = readOrNothing(fileOf(name)) ?? '';
    const order = [...text.matchAll(/^ {2}rpc (\w+)/gm)].map(([, call]) => call);
    const locationOf = (operation: Operation) => {
      const at = order.indexOf(callOf(operation));
      return at < 0 ? order.length : at;
    };
    const operations = own
      .flatMap((one) => one.operations)
      .sort((one, other) => locationOf(one) - locationOf(other));
    const { kind = 'system', about = '' } = own[0] ?? {};
    return operations.length === 0 ? [] : [{ name, kind, about, operations }];
  });
}

/**
 * The file in which each message is defined. It must not move to another one, because programs import it from
 * there.
 */
function homesIn(groups: readonly Group[]): ReadonlyMap<string, string> {
  return new Map(
    groups.flatMap(({ name }) => {
      const text = readOrNothing(fileOf(name)) ?? '';
      return [...text.matchAll(/^message (\w+)/gm)].map(([, message = '']) => [message, name]);
    }),
  );
}

const fileOf = (group: string) => `proto/strongroom/v1/${group}.proto`;

function readOrNothing(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}
