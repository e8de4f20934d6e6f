import type { Plugin } from 'esbuild';

export const withoutGrpcServer: Plugin;
