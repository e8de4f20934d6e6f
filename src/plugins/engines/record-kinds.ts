import type { RecordKind } from '../../vault/index.ts';

/**
 * Declares every kind of record in an engine's table of numbers, so that none can be forgotten.
 * @param traits the background jobs and other traits of the kinds that have any.
 * @param exported the kinds for each value of `exportedTo`.
 */
export function recordKinds<Name extends string>(
  numbers: Readonly<Record<Name, number>>,
  traits: { readonly [One in NoInfer<Name>]?: Omit<RecordKind, 'number'> } = {},
  exported: { readonly [To in 'all' | 'archive']?: readonly NoInfer<Name>[] } = {},
): Readonly<Record<string, RecordKind>> {
  const traitsByName: Readonly<Partial<Record<string, Omit<RecordKind, 'number'>>>> = traits;
  const exportedTo = (name: string) =>
    (['all', 'archive'] as const).find((to) => exported[to]?.some((one) => one === name));
  return Object.fromEntries(
    Object.entries<number>(numbers).map(([name, number]) => [
      name,
      { ...traitsByName[name], number, exportedTo: exportedTo(name) },
    ]),
  );
}
