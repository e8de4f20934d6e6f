/** Prints the kernel's counters for the network of the container in which it runs. */
export const PRINT_COUNTERS = 'cat /proc/net/snmp /proc/net/netstat';

/** Reads what TCP has noticed of a bad network. In the text, each line of names is followed by a line of values. */
export function tcpCounters(text: string) {
  const lines = text.split('\n').map((line) => line.trim().split(' '));
  const counter = (group: string, name: string) => {
    const [names = [], values = []] = lines.filter(([first]) => first === `${group}:`);
    return Number(values[names.indexOf(name)] ?? 0);
  };
  return {
    packets: counter('Tcp', 'InSegs'),
    lost: counter('Tcp', 'RetransSegs'),
    corrupted: counter('Tcp', 'InCsumErrors'),
    duplicated: counter('TcpExt', 'TCPDSACKOldSent'),
    reordered: counter('TcpExt', 'TCPOFOQueue'),
  };
}
