import process from 'node:process';
import { runPlugin } from '../kubectl/program.ts';
import packageJson from '../../package.json' with { type: 'json' };

await runPlugin(process, packageJson.version);
