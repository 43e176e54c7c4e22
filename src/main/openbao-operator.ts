import process from 'node:process';
import { Command } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { asFailure, Failure } from '../base/failure.ts';
import { checkClusters } from '../controller/run/check.ts';
import { runOperator } from '../controller/run/run.ts';
import { stopOperator } from '../controller/run/stop.ts';
import { runProvisioner } from '../provisioner/run.ts';
import { createLogger, LOG_LEVELS, type LogLevel } from '../telemetry/log.ts';

const level = LOG_LEVELS.find((name) => name === process.env.LOG_LEVEL) satisfies LogLevel | undefined;
const log = createLogger(level ?? 'info');
const stop = new AbortController();
for (const name of ['SIGTERM', 'SIGINT'] as const) {
  process.on(name, () => stop.abort(new Failure('interrupted', `stopped by ${name}`)));
}

const program = new Command('openbao-operator')
  .description('Runs OpenBao clusters on Kubernetes, with verified backups.')
  .version(packageJson.version);
program
  .command('controller')
  .description('look after OpenBaoClusters')
  .action(() => runOperator(process.env, log, stop.signal));
program
  .command('provisioner')
  .description('look after OpenBaoTenants')
  .action(() => runProvisioner(process.env, log, stop.signal));
program
  .command('check')
  .description('check that every OpenBaoCluster is serving, and fail if one is not')
  .action(() => checkClusters(process.env, (line) => process.stdout.write(`${line}\n`), stop.signal));
program
  .command('stop')
  .description('stop the operator, and wait until it has resumed all suspended backups')
  .action(() => stopOperator(process.env, (line) => process.stdout.write(`${line}\n`), stop.signal));

try {
  await program.parseAsync();
} catch (error) {
  const failure = asFailure(error);
  if (!stop.signal.aborted) {
    log.error({ err: failure }, 'ended by a failure');
    process.exitCode = failure.exitCode;
  }
}
