export { csvOf } from './csv.ts';
export { cycloneDxOf } from './cyclonedx.ts';
export { type KeyRegister, readKeyRegister, registerRows } from './key-register.ts';
