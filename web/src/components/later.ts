/** What no first screen shows. It is one file, fetched once the page has nothing else to do. */

export { default as Details } from './Details.svelte';
export { default as Dialogs } from './Dialogs.svelte';
export { default as Entrance } from './devices/Entrance.svelte';
export { default as Machines } from './Machines.svelte';
