import process from 'node:process';
import packageJson from '../../package.json' with { type: 'json' };
import { runPlugin } from '../kubectl/program.ts';

await runPlugin(process, packageJson.version);
