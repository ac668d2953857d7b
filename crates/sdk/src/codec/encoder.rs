//! The serde serializer. It enforces the same limits as the decoder, so that a value is never
//! stored in a form that cannot be read back.

use crate::codec::{CodecError, MAX_DEPTH};
use serde::ser::{self, Serialize, SerializeSeq};

type Done = Result<(), CodecError>;

/// The bits of the only NaNs that are written. Processors produce different NaNs for the same
/// calculation.
const NAN_32: u32 = 0x7fc0_0000;
const NAN_64: u64 = 0x7ff8_0000_0000_0000;

pub(super) struct Encoder<'b> {
    bytes: &'b mut Vec<u8>,
    depth: usize,
}

impl<'b> Encoder<'b> {
    pub(super) const fn new(bytes: &'b mut Vec<u8>) -> Self {
        Self { bytes, depth: 0 }
    }

    #[inline]
    fn enter(&mut self) -> Result<&mut Self, CodecError> {
        if self.depth == MAX_DEPTH {
            return Err(CodecError::TooDeep);
        }
        self.depth += 1;
        Ok(self)
    }

    #[inline]
    fn leave(&mut self) -> Done {
        self.depth -= 1;
        Ok(())
    }

    fn nested<T: Serialize + ?Sized>(&mut self, value: &T) -> Done {
        value.serialize(self.enter()?)?;
        self.leave()
    }

    #[inline]
    fn leb128(&mut self, mut number: u32) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }

    #[inline]
    fn length(&mut self, length: usize) -> Done {
        self.leb128(u32::try_from(length).map_err(|_| CodecError::invalid("a collection is too long"))?);
        Ok(())
    }

    /// Starts a collection whose items are written in the order in which they arrive.
    #[inline]
    fn streamed(&mut self, length: usize) -> Result<Collection<'_, 'b>, CodecError> {
        self.length(length)?;
        let start = self.bytes.len();
        Ok(Collection { encoder: self.enter()?, start, item_start: start, layout: Layout::Streamed })
    }

    /// Starts a collection whose length is written, and whose items are perhaps sorted, at its end.
    fn buffered(&mut self, is_sorted: bool) -> Result<Collection<'_, 'b>, CodecError> {
        let start = self.bytes.len();
        let layout = Layout::Buffered { ends: Vec::new(), is_sorted };
        Ok(Collection { encoder: self.enter()?, start, item_start: start, layout })
    }
}

/// Returns true if `T` is a hash set or a binary heap. Serde presents both as plain sequences, so
/// only the type's name shows that the order of the items is unspecified.
fn is_unordered<T>() -> bool {
    let name = std::any::type_name::<T>();
    name.split_once('<')
        .is_some_and(|(path, _)| path.ends_with("::HashSet") || path.ends_with("::BinaryHeap"))
}

macro_rules! integers {
    ($($method:ident($type:ty))*) => {$(
        #[inline]
        fn $method(self, value: $type) -> Done {
            self.bytes.extend_from_slice(&value.to_le_bytes());
            Ok(())
        }
    )*};
}

impl<'e, 'b> ser::Serializer for &'e mut Encoder<'b> {
    type Ok = ();
    type Error = CodecError;
    type SerializeSeq = Collection<'e, 'b>;
    type SerializeMap = Collection<'e, 'b>;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    integers! {
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128)
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128)
    }

    fn serialize_bool(self, value: bool) -> Done {
        self.serialize_u8(value.into())
    }

    fn serialize_f32(self, value: f32) -> Done {
        self.serialize_u32(if value.is_nan() { NAN_32 } else { value.to_bits() })
    }

    fn serialize_f64(self, value: f64) -> Done {
        self.serialize_u64(if value.is_nan() { NAN_64 } else { value.to_bits() })
    }

    fn serialize_char(self, value: char) -> Done {
        self.serialize_u32(value.into())
    }

    #[inline]
    fn serialize_str(self, value: &str) -> Done {
        self.serialize_bytes(value.as_bytes())
    }

    #[inline]
    fn serialize_bytes(self, value: &[u8]) -> Done {
        self.length(value.len())?;
        self.bytes.extend_from_slice(value);
        Ok(())
    }

    fn serialize_none(self) -> Done {
        self.serialize_u8(0)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Done {
        self.bytes.push(1);
        self.nested(value)
    }

    fn serialize_unit(self) -> Done {
        Ok(())
    }

    fn serialize_unit_struct(self, _: &'static str) -> Done {
        Ok(())
    }

    fn serialize_unit_variant(self, _: &'static str, index: u32, _: &'static str) -> Done {
        self.leb128(index);
        Ok(())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Done {
        self.nested(value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        index: u32,
        _: &'static str,
        value: &T,
    ) -> Done {
        self.leb128(index);
        self.nested(value)
    }

    #[inline]
    fn serialize_seq(self, length: Option<usize>) -> Result<Collection<'e, 'b>, CodecError> {
        match length {
            Some(length) => self.streamed(length),
            None => self.buffered(false),
        }
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, items: I) -> Done {
        let mut items = items.into_iter();
        let (min, max) = items.size_hint();
        let is_sorted = min > 1 && is_unordered::<I>();
        if is_sorted || max != Some(min) {
            let mut collection = self.buffered(is_sorted)?;
            items.try_for_each(|item| collection.serialize_element(&item))?;
            return collection.finish();
        }
        // This is the path of `Vec<u8>`, so check the items' size once instead of for each item.
        self.length(min)?;
        let start = self.bytes.len();
        let encoder = self.enter()?;
        items.try_for_each(|item| item.serialize(&mut *encoder))?;
        if self.bytes.len() - start < min {
            return Err(CodecError::ZeroSizedItem);
        }
        self.leave()
    }

    fn serialize_map(self, length: Option<usize>) -> Result<Collection<'e, 'b>, CodecError> {
        // Serde passes a struct with a `flatten` field as a map of unknown length.
        length.ok_or(CodecError::Unsupported)?;
        self.buffered(true)
    }

    #[inline]
    fn serialize_tuple(self, _: usize) -> Result<Self, CodecError> {
        self.enter()
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Self, CodecError> {
        self.enter()
    }

    #[inline]
    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Self, CodecError> {
        self.enter()
    }

    #[inline]
    fn serialize_tuple_variant(
        self,
        _: &'static str,
        index: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self, CodecError> {
        self.leb128(index);
        self.enter()
    }

    #[inline]
    fn serialize_struct_variant(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
        fields: usize,
    ) -> Result<Self, CodecError> {
        self.serialize_tuple_variant(name, index, variant, fields)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

macro_rules! fields {
    ($($trait:ident::$method:ident($($name:ty)?))*) => {$(
        impl ser::$trait for &mut Encoder<'_> {
            type Ok = ();
            type Error = CodecError;

            #[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, $(_: $name,)? value: &T) -> Done {
                value.serialize(&mut **self)
            }

            $(fn skip_field(&mut self, _: $name) -> Done {
                Err(CodecError::Unsupported)
            })?

            #[inline]
            fn end(self) -> Done {
                self.leave()
            }
        }
    )*};
}

fields! {
    SerializeTuple::serialize_element()
    SerializeTupleStruct::serialize_field()
    SerializeTupleVariant::serialize_field()
    SerializeStruct::serialize_field(&'static str)
    SerializeStructVariant::serialize_field(&'static str)
}

/// A sequence or map that is being written.
pub(super) struct Collection<'e, 'b> {
    encoder: &'e mut Encoder<'b>,
    /// The offset of the first item in the output.
    start: usize,
    /// The offset of the current item in the output.
    item_start: usize,
    layout: Layout,
}

enum Layout {
    /// The length has been written, and the items stay in their order.
    Streamed,
    /// The length has not been written yet. `ends` holds each item's end, relative to the first
    /// item.
    Buffered { ends: Vec<usize>, is_sorted: bool },
}

impl Collection<'_, '_> {
    #[inline]
    fn end_item(&mut self) -> Done {
        let end = self.encoder.bytes.len();
        if std::mem::replace(&mut self.item_start, end) == end {
            return Err(CodecError::ZeroSizedItem);
        }
        if let Layout::Buffered { ends, .. } = &mut self.layout {
            ends.push(end - self.start);
        }
        Ok(())
    }

    fn finish(self) -> Done {
        if let Layout::Buffered { ends, is_sorted } = self.layout {
            let written = self.encoder.bytes.split_off(self.start);
            let starts = [0].into_iter().chain(ends.iter().copied());
            let mut items: Vec<&[u8]> = starts.zip(&ends).map(|(start, end)| &written[start..*end]).collect();
            if is_sorted {
                // No key's encoding is a prefix of another's, so this sorts map entries by key.
                items.sort_unstable();
            }
            self.encoder.length(items.len())?;
            items.into_iter().for_each(|item| self.encoder.bytes.extend_from_slice(item));
        }
        self.encoder.leave()
    }
}

impl SerializeSeq for Collection<'_, '_> {
    type Ok = ();
    type Error = CodecError;

    #[inline]
    fn serialize_element<T: Serialize + ?Sized>(&mut self, item: &T) -> Done {
        item.serialize(&mut *self.encoder)?;
        self.end_item()
    }

    fn end(self) -> Done {
        self.finish()
    }
}

impl ser::SerializeMap for Collection<'_, '_> {
    type Ok = ();
    type Error = CodecError;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Done {
        key.serialize(&mut *self.encoder)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Done {
        self.serialize_element(value)
    }

    fn end(self) -> Done {
        self.finish()
    }
}
