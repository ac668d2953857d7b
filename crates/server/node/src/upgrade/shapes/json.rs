//! Decodes a table's entries into JSON, using only the shapes of its types.

use super::{Definitions, MAX_DEPTH, Shape, TableShape, resolved};
use outvote_ledger::StateReader;
use outvote_ledger::rules::{format_key, version_at};
use outvote_types::{BlobId, Digest, Sequence};
use serde_json::{Value, json};

/// A range read may return 16 MiB, and a value may have 1 MiB.
const ROWS_PER_READ: usize = 15;

/// Returns a few entries of a table, or none at its end. `position` must be empty at first, and
/// advances with each call. An entry that does not match the shapes is an `Err`, in which the
/// unreadable part is hexadecimal.
pub fn read_rows(
    state: &StateReader<'_>,
    name: &str,
    table: &TableShape,
    position: &mut Vec<u8>,
) -> Vec<Result<Value, Value>> {
    read_entries(state, name, position).iter().map(|entry| decode_entry(table, entry)).collect()
}

/// An encoded key without its table's name, the encoded value, and the value's format.
pub type RawEntry = (Vec<u8>, Vec<u8>, u16);

/// Like [`read_rows`], but does not decode the entries.
pub(crate) fn read_entries(state: &StateReader<'_>, name: &str, position: &mut Vec<u8>) -> Vec<RawEntry> {
    let start = [name.as_bytes(), &[0]].concat();
    let end = [name.as_bytes(), &[1]].concat();
    let mut entries = Vec::new();
    for (key, value) in state.range(&[start.as_slice(), position.as_slice()].concat(), &end, ROWS_PER_READ) {
        let format = version_at(state, &format_key(name, &key)).unwrap_or(1);
        let key = &key[start.len()..];
        *position = [key, &[0]].concat();
        entries.push((key.to_vec(), value, format));
    }
    entries
}

/// Decodes one entry of a table.
///
/// # Errors
/// If the entry does not match the shapes, returns it with the unreadable part in hexadecimal.
pub fn decode_entry(table: &TableShape, (key, value, format): &RawEntry) -> Result<Value, Value> {
    // A newer program's format counts as `()`, so that the value is shown as unreadable.
    let value_shape = table.formats().remove(format).unwrap_or(&Shape::Unit);
    let mut row = json!({});
    let mut is_readable = true;
    for (part, shape, input) in [("key", &table.key, key), ("value", value_shape, value)] {
        let mut reader = Reader { input, types: &table.types, is_key: part == "key" };
        if let Some(decoded) = reader.read(shape, 0).filter(|_| reader.input.is_empty()) {
            row[part] = decoded;
        } else {
            row[format!("{part}_hex")] = hex::encode(input).into();
            is_readable = false;
        }
    }
    if is_readable { Ok(row) } else { Err(row) }
}

struct Reader<'a> {
    input: &'a [u8],
    types: &'a Definitions,
    /// Keys have their own encoding of integers and strings, which keeps them in order.
    is_key: bool,
}

impl<'a> Reader<'a> {
    fn read(&mut self, shape: &Shape, depth: usize) -> Option<Value> {
        // A variant and its fields are one level for the encoder, but two here.
        let depth = Some(depth + 1).filter(|depth| *depth <= 2 * MAX_DEPTH + 2)?;
        Some(match resolved(shape, self.types) {
            Shape::Option(inner) => {
                if self.flag()? {
                    self.read(inner, depth)?
                } else {
                    Value::Null
                }
            }
            Shape::List(item) => {
                (0..self.length()?).map(|_| self.read(item, depth)).collect::<Option<_>>()?
            }
            Shape::Tuple(items) => items.iter().map(|item| self.read(item, depth)).collect::<Option<_>>()?,
            Shape::Struct(fields) => Value::Object(
                fields
                    .iter()
                    .map(|(name, field)| Some((name.clone(), self.read(field, depth)?)))
                    .collect::<Option<_>>()?,
            ),
            // JSON objects allow only strings as keys, so a map is a list of pairs.
            Shape::Map(key, value) => (0..self.length()?)
                .map(|_| Some(Value::Array(vec![self.read(key, depth)?, self.read(value, depth)?])))
                .collect::<Option<_>>()?,
            Shape::Enum(variants) => match variants.get(self.leb128()?)? {
                (name, Shape::Unit) => name.as_str().into(),
                (name, fields) => {
                    Value::Object([(name.clone(), self.read(fields, depth)?)].into_iter().collect())
                }
            },
            scalar => self.scalar(scalar)?,
        })
    }

    fn scalar(&mut self, shape: &Shape) -> Option<Value> {
        let float =
            |number: f64| if number.is_finite() { number.into() } else { Value::from(number.to_string()) };
        Some(match shape {
            Shape::Unit => Value::Null,
            Shape::Bool => self.flag()?.into(),
            Shape::U8 => u8::from_le_bytes(self.integer(false)?).into(),
            Shape::U16 => u16::from_le_bytes(self.integer(false)?).into(),
            Shape::U32 => u32::from_le_bytes(self.integer(false)?).into(),
            Shape::U64 | Shape::Time => u64::from_le_bytes(self.integer(false)?).into(),
            Shape::U128 => u128::from_le_bytes(self.integer(false)?).to_string().into(),
            Shape::I8 => i8::from_le_bytes(self.integer(true)?).into(),
            Shape::I16 => i16::from_le_bytes(self.integer(true)?).into(),
            Shape::I32 => i32::from_le_bytes(self.integer(true)?).into(),
            Shape::I64 => i64::from_le_bytes(self.integer(true)?).into(),
            Shape::I128 => i128::from_le_bytes(self.integer(true)?).to_string().into(),
            Shape::F32 => float(f32::from_le_bytes(self.integer(false)?).into()),
            Shape::F64 => float(f64::from_le_bytes(self.integer(false)?)),
            Shape::Char => char::from_u32(u32::from_le_bytes(self.integer(false)?))?.to_string().into(),
            Shape::String => String::from_utf8(self.bytes()?).ok()?.into(),
            Shape::Bytes => hex::encode(self.bytes()?).into(),
            Shape::ByteArray(length) => hex::encode(self.take(*length)?).into(),
            Shape::PublicKey | Shape::Digest => hex::encode(self.take(32)?).into(),
            Shape::BlobId => {
                let sequence = Sequence(u64::from_le_bytes(self.integer(false)?));
                let position = u32::from_le_bytes(self.integer(false)?);
                BlobId::new(sequence, position, Digest(self.take(32)?.try_into().ok()?)).to_string().into()
            }
            _ => return None,
        })
    }

    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.input.split_at_checked(count)?;
        self.input = rest;
        Some(taken)
    }

    /// Returns an integer's bytes in little-endian order.
    fn integer<const N: usize>(&mut self, is_signed: bool) -> Option<[u8; N]> {
        let mut bytes: [u8; N] = self.take(N)?.try_into().ok()?;
        if self.is_key {
            bytes[0] ^= u8::from(is_signed) << 7;
            bytes.reverse();
        }
        Some(bytes)
    }

    fn flag(&mut self) -> Option<bool> {
        self.take(1)?[0].try_into().ok()
    }

    fn leb128(&mut self) -> Option<usize> {
        let mut number = 0u64;
        for shift in [0, 7, 14, 21, 28] {
            let byte = self.take(1)?[0];
            number |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return usize::try_from(number).ok().filter(|_| byte != 0 || shift == 0);
            }
        }
        None
    }

    fn length(&mut self) -> Option<usize> {
        self.leb128().filter(|length| *length <= self.input.len())
    }

    fn bytes(&mut self) -> Option<Vec<u8>> {
        if !self.is_key {
            let length = self.length()?;
            return self.take(length).map(<[u8]>::to_vec);
        }
        // In a key, a zero byte is followed by 1 if it is content, and by 0 at the end.
        let mut content = Vec::new();
        loop {
            let byte = self.take(1)?[0];
            if byte == 0 && !self.flag()? {
                return Some(content);
            }
            content.push(byte);
        }
    }
}
