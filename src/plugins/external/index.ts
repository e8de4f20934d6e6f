export type { ExternalDatabase } from './external-database.ts';
export { ExternalPlugins } from './external-plugins.ts';
export { exportedHosts, hostingPlugins } from './hosting-plugins.ts';
export { isOfPlugin, isOutage } from './plugin-failure.ts';
