/** The Svelte context through which `ChatPage` provides the `Chat` to its descendants. */

import { createContext } from 'svelte';
import type { Chat } from './chat.svelte.ts';

export const [getChat, setChat] = createContext<Chat>();
