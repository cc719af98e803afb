import { X509Certificate } from 'node:crypto';
import { Command } from 'commander';
import { observeCluster } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { renewNamesCertificate } from '../operations/certificates/names-certificate.js';
import { renewCertificatesJob } from '../operations/certificates/renew.js';
import { type Rollover, readRollover, rolloverJob } from '../operations/certificates/rollover.js';
import { paintFor } from '../schema/index.js';
import { asDayTwo, dayTwoOptions, deployed, runDayTwo } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { table } from './render/table.js';

const DAY_MS = 24 * 3600_000;

/** `quorate certs status|renew|rollover ENV` */
export function certsCommand(io: CommandIO = processIO): Command {
  return new Command('certs')
    .addCommand(statusCommand(io))
    .addCommand(renewCommand(io))
    .addCommand(rolloverCommand(io));
}

function statusCommand(io: CommandIO): Command {
  const command = environmentCommand('status')
    .description('show when the certificate of each node and each CA expires, and the state of a rollover of the CAs')
    .option('--json', 'print it as JSON', false)
    .action(async (name: string, { json }: { json: boolean }) => {
      const { environment } = await deployed(io.cwd, name);
      const { spec, observation } = (await observeCluster(environment)) ?? {};
      const nodes = observation?.nodes ?? [];
      const rollover = (await readRollover(environment.store)) ?? null;
      const all = nodes.map(({ machine, status }) => ({ node: machine.id, ...(status?.certificate ?? NONE) }));
      const servers = nodes.flatMap(({ machine, status }) =>
        status?.server_certificate ? { node: machine.id, ...(status.names_certificate ?? NONE) } : [],
      );
      const ofServers = servers.map((one) => ({ ...one, node: `server of ${one.node}` }));
      const named = servers.length > 0 ? null : nodes.map(({ status }) => status?.names_certificate).find((one) => one);
      const shownToo = named ? [{ node: spec?.names?.[0] ?? '', ...named }] : ofServers;
      const { server, client } = await environment.signer.authorities();
      const authorities = [...server.map(endOf('nodes')), ...client.map(endOf('operators'))];
      const issuers = authorities.map(({ of, ...end }) => ({ node: `CA of ${of}`, ...end }));
      const rows = [...all, ...shownToo, ...issuers].map(({ node, serial, not_after }) => [
        node,
        serial ?? '-',
        not_after ?? '-',
        left(not_after),
      ]);
      const shown = table(['NODE', 'SERIAL', 'VALID UNTIL', 'LEFT'], rows, paintFor(io.interactive, io.env));
      const text = [...shown, ...(rollover === null ? [] : [phase(name, rollover)])].join('\n');
      io.print(
        json ? JSON.stringify({ rollover, nodes: all, names: named ?? null, servers, authorities }, null, 2) : text,
      );
    });
  return withExitCodes(command, { 0: 'shown', 1: 'failed' });
}

function renewCommand(io: CommandIO): Command {
  const command = environmentCommand('renew')
    .description('renew the certificates of the nodes without a restart, also when they have expired')
    .argument('[node]', 'renew only this node (default: all)')
    .option('--reissue', 'get a new certificate for the names of the stack even if the current one is not due', false);
  return dayTwoOptions(command).action(
    (name: string, node: string | undefined, options: { plan: boolean; json: boolean; reissue: boolean }) => {
      const failures: Error[] = [];
      return runDayTwo(io, name, options, {
        kind: 'certs-renew',
        prepare: (environment) =>
          renewCertificatesJob(node ?? null, (spec, progress) =>
            renewNamesCertificate(environment, spec, progress, options.reissue, (error) => void failures.push(error)),
          ),
        render: (all) => all.map(({ node: id, not_after }) => `${id} has a certificate until ${not_after}`).join('\n'),
        failure: () => failures[0],
      });
    },
  );
}

function rolloverCommand(io: CommandIO): Command {
  const command = environmentCommand('rollover')
    .description(
      'replace the CAs in two runs: the first makes all nodes trust the new ones as well, the second renews all certificates and removes the old ones. An interrupted run can be repeated',
    )
    .summary('replace the CAs, in two runs');
  return asDayTwo(io, command, (name: string) => ({
    kind: 'certs-rollover',
    prepare: rolloverJob,
    render: ({ state }) =>
      state === 'done'
        ? `only the new CAs are trusted; give clients on other hosts the CA file that \`quorate env ${name}\` prints`
        : `both CAs are trusted: give clients on other hosts the CA file that \`quorate env ${name}\` prints, then run \`quorate certs rollover ${name}\` again`,
  }));
}

/** Says which phase an unfinished rollover of the CAs is in, and how to continue it. */
function phase(name: string, { state, since }: Rollover): string {
  const turns = {
    trusting: 'first run: nodes are receiving the new CAs; the old ones still sign',
    trusted:
      'between its two runs: nodes trust both CAs, the old ones sign; update clients on other hosts before the second run',
    reissuing: 'second run: nodes are getting certificates from the new CAs; both are trusted',
    dropping: 'second run: the old CAs are being removed',
  };
  return `rollover since ${since}, ${turns[state]}; continue with: quorate certs rollover ${name}`;
}

const endOf = (of: 'nodes' | 'operators') => (pem: string) => {
  const { serialNumber: serial, validTo } = new X509Certificate(pem);
  return { of, serial, not_after: new Date(validTo).toISOString() };
};

const NONE = { serial: null, not_after: null };

function left(end: string | null): string {
  return end === null ? '-' : `${Math.floor((Date.parse(end) - Date.now()) / DAY_MS)} days`;
}
