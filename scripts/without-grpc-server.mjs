/** A plug-in of esbuild that leaves out what only servers of gRPC use, and the load balancers that our client never chooses. */
export const withoutGrpcServer = {
  name: 'without-grpc-server',
  setup({ onResolve, onLoad }) {
    const unused =
      /^(?:@grpc\/proto-loader|\.\/(?:server(?:-\w+)?|orca|load-balancer-(?:outlier|weighted)-.*))$/;
    onResolve({ filter: unused }, ({ importer }) =>
      importer.includes('/@grpc/grpc-js/') ? { path: 'empty', namespace: 'empty' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'empty' }, () => ({
      contents: 'module.exports = { setup() {} };',
    }));
  },
};
