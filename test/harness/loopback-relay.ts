// One end of the relay of a `LoopbackNetwork`. A listening socket stays in the network namespace where it was opened.
// So one end opens it, and the other accepts its connections and connects them to the same address on its own side.
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

process.on('message', (address: { host: string; port: number }, listener?: Server) => {
  if (listener === undefined) return open(address);
  const { address: host, port } = listener.address() as AddressInfo;
  listener.on('connection', (client) => relay(client, host, port));
  process.send?.({});
});
process.on('disconnect', () => process.exit());
process.send?.({});

function open(address: { host: string; port: number }): void {
  const listener = createServer((early) => early.destroy());
  listener.on('error', (error) => process.send?.({ error: error.message }));
  listener.listen(address, () => process.send?.({}, listener, () => listener.close()));
}

function relay(client: Socket, host: string, port: number): void {
  client.allowHalfOpen = true;
  client.setNoDelay();
  // The server sees the client's address, to which a token may be bound.
  const localAddress = client.remoteAddress ?? host;
  const server = connect({ host, port, localAddress, allowHalfOpen: true, noDelay: true });
  client.on('error', () => server.destroy());
  server.on('error', () => client.destroy());
  client.pipe(server).pipe(client);
}
