/** `ChatPage` hands the ready chat to all components below it. */

import { createContext } from 'svelte';
import type { Chat } from './chat.svelte.ts';

export const [getChat, setChat] = createContext<Chat>();
