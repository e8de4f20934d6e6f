// Loaded into a node by `--import waste-hook.mjs?PERCENT`, which then uses that much more processor time.
const share = Number(new URL(import.meta.url).search.slice(1)) / 100;
const usedUs = () => Object.values(process.cpuUsage()).reduce((sum, one) => sum + one);
let sinceUs = usedUs();
setInterval(() => {
  const nowUs = usedUs();
  const untilUs = nowUs + share * (nowUs - sinceUs);
  do sinceUs = usedUs();
  while (sinceUs < untilUs);
}, 50).unref();
