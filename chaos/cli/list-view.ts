import { renderFittedTable, renderSection } from '../../src/cli/index.ts';
import { checkers } from '../checkers/catalogue.ts';
import { environments } from '../environments/catalogue.ts';
import { faults } from '../faults/catalogue.ts';
import { workloads } from '../workloads/catalogue.ts';
import { findScenario, libraryNames } from './library.ts';

/** Lists everything that can be run or used in scenarios, as tables of this width. */
export async function listView(columns: number) {
  const document = await listDocument();
  return { document, table: () => asTables(document, columns) };
}

async function listDocument() {
  const scenarios = await Promise.all(libraryNames().map((name) => findScenario(name)));
  return {
    scenarios: scenarios.map(({ name, title, grounds: on }) => ({ name, title, grounds: on })),
    faults: faults.map((fault) => ({
      name: fault.name,
      summary: fault.summary,
      danger: fault.danger,
      lasting: fault.lasting,
      needs: fault.needs({}),
    })),
    workloads: workloads.map(({ name, summary }) => ({ name, summary })),
    checks: checkers.map(({ name, summary }) => ({ name, summary })),
    grounds: Object.values(environments).map(({ name, capabilities }) => ({
      name,
      capabilities: [...capabilities].sort(),
    })),
  };
}

function asTables(all: Awaited<ReturnType<typeof listDocument>>, columns: number): string {
  const tableOf = (headers: readonly string[], rows: readonly (readonly string[])[]) =>
    renderFittedTable(headers, rows, columns);
  const described = (rows: readonly { readonly name: string; readonly summary: string }[]) =>
    tableOf(
      ['Name', 'What it is'],
      rows.map((row) => [row.name, row.summary]),
    );
  return [
    renderSection(
      'Scenarios',
      tableOf(
        ['Name', 'Title', 'Grounds'],
        all.scenarios.map((one) => [one.name, one.title, one.grounds.join(', ')]),
      ),
    ),
    renderSection(
      'Faults',
      tableOf(
        ['Name', 'Danger', 'Needs', 'What it does'],
        all.faults.map((one) => [one.name, one.danger, one.needs.join(', '), one.summary]),
      ),
    ),
    renderSection('Workloads', described(all.workloads)),
    renderSection('Checks', described(all.checks)),
    renderSection(
      'Grounds',
      tableOf(
        ['Name', 'Can do'],
        all.grounds.map((one) => [one.name, one.capabilities.join(', ')]),
      ),
    ),
  ].join('\n');
}
