/** Whether objects of a storage class have to be restored in the store before they can be read. Google's ARCHIVE is read at once. */
export function isArchiveClass(name: string | undefined): boolean {
  return name === 'GLACIER' || name === 'DEEP_ARCHIVE';
}
