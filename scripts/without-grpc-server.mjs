/** A plug-in of esbuild that leaves out what only servers of gRPC use. */
export const withoutGrpcServer = {
  name: 'without-grpc-server',
  setup({ onResolve, onLoad }) {
    const ofServers = /^(?:@grpc\/proto-loader|\.\/server(?:-call|-credentials|-interceptors)?)$/;
    onResolve({ filter: ofServers }, ({ importer }) =>
      importer.includes('/@grpc/grpc-js/') ? { path: 'empty', namespace: 'empty' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'empty' }, () => ({ contents: 'module.exports = {};' }));
  },
};
