//! The serde deserializer. Any client can send any bytes, so its time, memory and stack depth are
//! bounded by the input's length and by `MAX_DEPTH`.

use crate::codec::{CodecError, MAX_DEPTH};
use serde::de::{self, DeserializeSeed, IntoDeserializer, Visitor};

type Decoded<T> = Result<T, CodecError>;

/// The most items for which a collection may reserve memory before they have been read. Each level
/// of a nested value could otherwise claim the whole input as its length.
const MAX_RESERVED_ITEMS: usize = 1024;

pub(super) struct Decoder<'de> {
    input: &'de [u8],
    depth: usize,
}

impl<'de> Decoder<'de> {
    pub(super) const fn new(input: &'de [u8]) -> Self {
        Self { input, depth: 0 }
    }

    #[inline]
    pub(super) fn finish(self) -> Decoded<()> {
        if self.input.is_empty() { Ok(()) } else { Err(CodecError::TrailingBytes) }
    }

    #[inline]
    fn array<const N: usize>(&mut self) -> Decoded<[u8; N]> {
        let Some((bytes, rest)) = self.input.split_first_chunk() else { return Err(CodecError::Truncated) };
        self.input = rest;
        Ok(*bytes)
    }

    #[inline]
    fn flag(&mut self) -> Decoded<bool> {
        match self.array()? {
            [0] => Ok(false),
            [1] => Ok(true),
            _ => Err(CodecError::invalid("a boolean or an option must start with 0 or 1")),
        }
    }

    #[inline]
    fn leb128(&mut self) -> Decoded<u32> {
        let mut number = 0u64;
        for shift in [0, 7, 14, 21, 28] {
            let [byte] = self.array()?;
            number |= u64::from(byte & 0x7f) << shift;
            match u32::try_from(number) {
                Ok(_) if byte >= 0x80 => {}
                Ok(number) if byte != 0 || shift == 0 => return Ok(number),
                _ => break,
            }
        }
        Err(CodecError::invalid("a length or variant index is too large or not minimally encoded"))
    }

    /// Reads a collection's length, which cannot exceed the input because each item takes a byte.
    #[inline]
    fn length(&mut self) -> Decoded<usize> {
        let length = self.leb128()? as usize;
        if length <= self.input.len() { Ok(length) } else { Err(CodecError::Truncated) }
    }

    #[inline]
    fn bytes(&mut self) -> Decoded<&'de [u8]> {
        let length = self.length()?;
        let (bytes, rest) = self.input.split_at(length);
        self.input = rest;
        Ok(bytes)
    }

    #[inline]
    fn nested<T>(&mut self, decode: impl FnOnce(&mut Self) -> Decoded<T>) -> Decoded<T> {
        if self.depth == MAX_DEPTH {
            return Err(CodecError::TooDeep);
        }
        self.depth += 1;
        let value = decode(self);
        self.depth -= 1;
        value
    }
}

macro_rules! numbers {
    ($($method:ident => $visit:ident($type:ty))*) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
            visitor.$visit(<$type>::from_le_bytes(self.array()?))
        }
    )*};
}

macro_rules! unsupported {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, _: V) -> Decoded<V::Value> {
            Err(CodecError::Unsupported)
        }
    )*};
}

impl<'de> de::Deserializer<'de> for &mut Decoder<'de> {
    type Error = CodecError;

    numbers! {
        deserialize_u8 => visit_u8(u8)
        deserialize_u16 => visit_u16(u16)
        deserialize_u32 => visit_u32(u32)
        deserialize_u64 => visit_u64(u64)
        deserialize_u128 => visit_u128(u128)
        deserialize_i8 => visit_i8(i8)
        deserialize_i16 => visit_i16(i16)
        deserialize_i32 => visit_i32(i32)
        deserialize_i64 => visit_i64(i64)
        deserialize_i128 => visit_i128(i128)
        deserialize_f32 => visit_f32(f32)
        deserialize_f64 => visit_f64(f64)
    }

    unsupported! { deserialize_any deserialize_identifier deserialize_ignored_any }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        visitor.visit_bool(self.flag()?)
    }

    fn deserialize_char<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        visitor.visit_char(char::try_from(u32::from_le_bytes(self.array()?)).map_err(CodecError::invalid)?)
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        visitor.visit_borrowed_str(std::str::from_utf8(self.bytes()?).map_err(CodecError::invalid)?)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        self.deserialize_str(visitor)
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        visitor.visit_borrowed_bytes(self.bytes()?)
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        self.deserialize_bytes(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        if self.flag()? { self.nested(|decoder| visitor.visit_some(decoder)) } else { visitor.visit_none() }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Decoded<V::Value> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Decoded<V::Value> {
        self.nested(|decoder| visitor.visit_newtype_struct(decoder))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        self.nested(|decoder| visitor.visit_seq(Items::new(decoder)?))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Decoded<V::Value> {
        self.nested(|decoder| visitor.visit_map(Items::new(decoder)?))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, left: usize, visitor: V) -> Decoded<V::Value> {
        self.nested(|decoder| visitor.visit_seq(Fields { decoder, left }))
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: usize,
        visitor: V,
    ) -> Decoded<V::Value> {
        self.deserialize_tuple(fields, visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Decoded<V::Value> {
        self.deserialize_tuple(fields.len(), visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Decoded<V::Value> {
        visitor.visit_enum(self)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl<'de> de::EnumAccess<'de> for &mut Decoder<'de> {
    type Error = CodecError;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Decoded<(S::Value, Self)> {
        let index = IntoDeserializer::<CodecError>::into_deserializer(self.leb128()?);
        Ok((seed.deserialize(index)?, self))
    }
}

impl<'de> de::VariantAccess<'de> for &mut Decoder<'de> {
    type Error = CodecError;

    fn unit_variant(self) -> Decoded<()> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Decoded<S::Value> {
        self.nested(|decoder| seed.deserialize(decoder))
    }

    fn tuple_variant<V: Visitor<'de>>(self, fields: usize, visitor: V) -> Decoded<V::Value> {
        de::Deserializer::deserialize_tuple(self, fields, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Decoded<V::Value> {
        self.tuple_variant(fields.len(), visitor)
    }
}

/// The fields of a struct or tuple, whose number is fixed by the type.
struct Fields<'a, 'de> {
    decoder: &'a mut Decoder<'de>,
    left: usize,
}

impl<'de> de::SeqAccess<'de> for Fields<'_, 'de> {
    type Error = CodecError;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Decoded<Option<S::Value>> {
        let Some(left) = self.left.checked_sub(1) else { return Ok(None) };
        self.left = left;
        seed.deserialize(&mut *self.decoder).map(Some)
    }
}

/// The items of a sequence or the entries of a map, whose number comes from the input.
struct Items<'a, 'de> {
    fields: Fields<'a, 'de>,
    /// The length of the remaining input at the start of the current item.
    input_before: usize,
}

impl<'a, 'de> Items<'a, 'de> {
    #[inline]
    fn new(decoder: &'a mut Decoder<'de>) -> Decoded<Self> {
        let left = decoder.length()?;
        Ok(Self { input_before: decoder.input.len(), fields: Fields { decoder, left } })
    }

    /// Checks that the item consumed input. Otherwise a few bytes could describe billions of items.
    #[inline]
    fn end_item<T>(&mut self, item: T) -> Decoded<T> {
        let input = self.fields.decoder.input.len();
        let is_empty = std::mem::replace(&mut self.input_before, input) == input;
        if is_empty { Err(CodecError::ZeroSizedItem) } else { Ok(item) }
    }
}

impl<'de> de::SeqAccess<'de> for Items<'_, 'de> {
    type Error = CodecError;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Decoded<Option<S::Value>> {
        self.fields.next_element_seed(seed)?.map(|item| self.end_item(item)).transpose()
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.fields.left.min(MAX_RESERVED_ITEMS))
    }
}

impl<'de> de::MapAccess<'de> for Items<'_, 'de> {
    type Error = CodecError;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Decoded<Option<S::Value>> {
        de::SeqAccess::next_element_seed(&mut self.fields, seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Decoded<S::Value> {
        let value = seed.deserialize(&mut *self.fields.decoder)?;
        self.end_item(value)
    }

    fn size_hint(&self) -> Option<usize> {
        de::SeqAccess::size_hint(self)
    }
}
