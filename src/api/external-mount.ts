/**
 * Whether the plugin of a mount is not built in. From OpenBao 2.7 on, its version may be `latest`.
 * @param plugins the names in the catalog of plugins
 */
export function isExternalMount(
  { type, plugin_version: version }: { readonly type: string; readonly plugin_version: string },
  plugins: readonly string[],
): boolean {
  return type === 'plugin' || plugins.includes(type) || (version !== '' && !version.includes('+builtin'));
}
