/** Formats a duration as Go does: "0s", "30m0s", "3h25m19s". */
export function goDuration(ms: number | undefined): string {
  const total = Math.ceil((ms ?? 0) / 1000);
  const [hours, minutes] = [Math.floor(total / 3600), Math.floor((total % 3600) / 60)];
  const rest = `${total % 60}s`;
  if (hours > 0) return `${hours}h${minutes}m${rest}`;
  return minutes > 0 ? `${minutes}m${rest}` : rest;
}
