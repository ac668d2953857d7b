/** Hexadecimal, Borsh, and JSON with exact integers. */

export { BorshError, Reader, Writer } from '../encoding/borsh.ts';
export { areEqual, bytesOf, concat, fromHex, toHex, utf8, wellFormed } from '../encoding/bytes.ts';
export { count, field, formatJson, type Json, type JsonObject, parseJson } from '../encoding/json.ts';
export { bytesIn, listIn, textIn } from '../verify/attestation.ts';
