import type { Plugin } from 'esbuild';

export const packedCodecs: Plugin;
