/**
 * Whether all hosts are loopback addresses or paths of sockets, so that nobody on the network can read along. Only these
 * get passwords over an unverified channel without being asked.
 */
export function areLocal(hosts: readonly string[]): boolean {
  return hosts.every((host) => /^(?:localhost|127(?:\.\d{1,3}){3}|::1|\[::1\]|\/.*)$/i.test(host));
}
