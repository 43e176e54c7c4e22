/** The description and the commands in the message of a condition, as its reader sees them. */
export function partsOf(message: string): {
  readonly description: string;
  readonly commands: readonly string[];
} {
  const [description = '', ...commands] = message.split('\n');
  return { description, commands };
}
