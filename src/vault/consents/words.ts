const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
] as const;

/** Quotes names that a requester has chosen, so that none can pass for a part of the sentence. */
export const quotedNames = (...names: readonly string[]): string =>
  names.map((name) => JSON.stringify(name)).join(', ');

/** `1 day 6 hours`. It rounds up to a second, because custodians read it as a limit. */
export function durationInWords(ms: number): string {
  const parts: string[] = [];
  let rest = Math.ceil(ms / 1_000) * 1_000;
  for (const [unit, size] of UNITS) {
    const count = Math.floor(rest / size);
    if (count > 0) parts.push(`${count} ${unit}${count === 1 ? '' : 's'}`);
    rest -= count * size;
  }
  return parts.join(' ');
}

/** Describes a machine that is to join. An empty field means its default. */
export function admissionInWords(machine: {
  readonly name: string;
  readonly kind: string;
  readonly region: string;
  readonly hosts?: readonly string[] | undefined;
}): string {
  const { name, kind, region, hosts = [] } = machine;
  const who = name === '' ? 'One machine of any name' : `One machine named ${quotedNames(name)}`;
  const role = kind === 'replica' ? 'read replica' : 'voter';
  const where = region === '' ? "the cluster's first region" : `region ${quotedNames(region)}`;
  const more = hosts.length === 0 ? 'no other host' : `also for ${quotedNames(...hosts)}`;
  return `${who} joins as a ${role} in ${where}. It gets a certificate for its own addresses, and ${more}.`;
}
