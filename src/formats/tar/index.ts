export { readTar, type TarFault, tarEnd, tarEntry } from './tar.ts';
