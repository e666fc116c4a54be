/** @file The tables that the terminal and the page both show. */
import { releaseLabel } from '@hypersync/manifest';
import { customerLabel } from '../licenses/customers.ts';
import { printable } from '../licenses/name-text.ts';
import type { FleetHost, FleetStatus } from './fleet-status.ts';
import { customersOf } from './failures.ts';

/** The value of a table cell. A column of numbers is aligned to the right. */
export type Cell = string | number;

/** A table before it is rendered as text or HTML. */
export interface Table {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
}

/** Summarizes the numbers of hosts and customers in a few sentences. */
export function summaryOf({ hosts, days, silentHosts }: FleetStatus): string {
  const unlicensed = hosts.filter(({ customer }) => customer === null).length;
  const silent = silentHosts === 0 ? '' : ` Silent for longer, and not shown: ${silentHosts}.`;
  return `Hosts that reported in the last ${days} days: ${hosts.length}. Customers: ${customersOf(hosts).length}. Hosts without a license: ${unlicensed}.${silent}`;
}

/** Returns the tables that describe a fleet, in the order in which they are shown. */
export function tablesOf(status: FleetStatus): readonly Table[] {
  const { hosts, failures, releases, rollouts } = status;
  const labels = new Map(releases.map((release) => [release.number, releaseLabel(release)]));
  const label = (release: number | null): string =>
    release === null ? 'none' : (labels.get(release) ?? String(release));
  const sender = senderOf(status);
  return [
    {
      title: 'Rollouts',
      columns: ['Channel', 'Release', 'Percent', 'State', 'Failed customers', 'Successes at this step'],
      rows: rollouts.map(({ channel, release, percent, paused, reason, failedCustomers, succeededCustomers }) => {
        const why = reason === null ? '' : `: ${reason}`;
        return [
          channel,
          label(release),
          percent,
          paused ? `paused${why}` : 'running',
          failedCustomers.length,
          succeededCustomers.length,
        ];
      }),
    },
    {
      title: 'Releases',
      columns: ['Release', 'Hosts', 'Customers', 'With a recall', 'Failed hosts', 'Failed customers'],
      rows: releases.map((one) => [
        releaseLabel(one),
        one.hosts,
        one.customers,
        one.recalledHosts,
        one.failedHosts,
        one.failedCustomers,
      ]),
    },
    {
      title: 'Recalled versions in use',
      columns: ['Customer', 'Version', 'Level', 'Hosts'],
      rows: counted(
        hosts.flatMap(({ customer, recalled }) =>
          recalled.map((one) => [sender(customer), `${one.package}@${one.version}`, one.level]),
        ),
      ),
    },
    replacedLicenses(status, sender),
    {
      title: 'Failures',
      columns: ['Release', 'Customer', 'Outcome', 'Error', 'Installed since', 'Hosts'],
      rows: counted(
        failures.map(({ release, customer, result, code, recovered }) => [
          label(release),
          sender(customer),
          result,
          code ?? '',
          recovered ? 'yes' : 'no',
        ]),
      ),
    },
    {
      title: 'Who runs what',
      columns: ['Customer', 'Tier', 'Channel', 'Release', 'Hosts'],
      rows: counted(
        hosts.map((host) => [sender(host.customer), host.tier ?? 'none', follows(host), label(host.release)]),
      ),
    },
    neverReported(status, sender),
  ];
}

const follows = ({ channel, pinned }: FleetHost): string => (pinned ? `${channel}, pinned` : channel);

/** Returns the function that gives the text for a customer's ID. */
function senderOf({ customerNames }: FleetStatus): (customer: string | null) => string {
  const names = new Map(customerNames.map(({ customer, name }) => [customer, customerLabel({ id: customer, name })]));
  return (customer) => (customer === null ? '(no license)' : (names.get(customer) ?? customer));
}

function neverReported(status: FleetStatus, sender: (customer: string) => string): Table {
  const rows = status.neverReported.map((customer) => [sender(customer)]);
  return { title: 'Licensed customers who have never reported', columns: ['Customer'], rows };
}

function replacedLicenses({ hosts }: FleetStatus, sender: (customer: string | null) => string): Table {
  const rows = hosts.flatMap(({ customer, license, tier, replacedBy: next }) =>
    next === null
      ? []
      : [[sender(customer), license ?? '', tier ?? 'none', next.serial, next.tier, next.since.slice(0, 10)]],
  );
  const columns = ['Customer', 'License', 'Installed tier', 'Replaced by', 'New tier', 'Since', 'Hosts'];
  return { title: 'Replaced licenses in use', columns, rows: counted(rows) };
}

/** Merges equal rows, and appends how many there were. */
function counted(rows: readonly (readonly string[])[]): readonly (readonly Cell[])[] {
  const groups = Map.groupBy(rows, (row) => JSON.stringify(row));
  return [...groups.values()].map((same) => [...(same[0] ?? []), same.length]);
}

/** Renders the summary and all tables for a terminal. */
export function fleetText(status: FleetStatus): string {
  return [summaryOf(status), ...tablesOf(status).map(tableText)].join('\n\n');
}

function tableText({ title, columns, rows }: Table): string {
  if (rows.length === 0) return `${title}: none`;
  const lines = [columns, ...rows].map((row) => row.map(printable));
  const widths = columns.map((_, column) => lines.reduce((most, line) => Math.max(most, line[column]?.length ?? 0), 0));
  const pad = (text: string, column: number): string =>
    typeof rows[0]?.[column] === 'number' ? text.padStart(widths[column] ?? 0) : text.padEnd(widths[column] ?? 0);
  return [title, ...lines.map((line) => `  ${line.map(pad).join('  ')}`.trimEnd())].join('\n');
}
