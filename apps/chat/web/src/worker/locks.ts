/** A tab holds a shared Web Lock with this prefix and a file's URL while it needs that build. */
export const BUILD_LOCK = 'outvote.uses ';
