/** The units of each kind of amount, from the largest. */
export const UNITS = {
  duration: { days: 86_400_000, hours: 3_600_000, minutes: 60_000, seconds: 1000, milliseconds: 1 },
  size: { GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, bytes: 1 },
  number: { '': 1 },
} as const;

/** The largest unit in which an amount is a whole number, so that nothing is rounded. */
export function unitOf(
  kind: keyof typeof UNITS,
  amount: number,
): readonly [name: string, size: number] {
  const units = Object.entries(UNITS[kind]);
  return (amount === 0 ? units[1] : units.find(([, size]) => amount % size === 0)) ?? ['', 1];
}

export function amountText(kind: keyof typeof UNITS, amount: number): string {
  const [name, size] = unitOf(kind, amount);
  return `${amount / size} ${amount === size ? name.replace(/s$/, '') : name}`.trim();
}
