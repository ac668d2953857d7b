// Written by `generate typescript`. Run that command again instead of editing this file.
export const app = {
  command: {"ref":"Sample"},
  output: "u64",
  query: "unit",
  response: {"list":{"option":"string"}},
  error: "string",
  microseconds: true,
  types: {
    Duration: {"struct":[["secs","u64"],["nanos","u32"]]},
    Message: {"struct":[["reply-to",{"option":{"ref":"UserId"}}],["sent",{"option":"time"}],["results",{"tuple":[{"ref":"Result"},{"ref":"Result2"}]}]]},
    Point: {"tuple":["u8","i8"]},
    Result: {"enum":[["Ok",{"newtype":"u8"}],["Err",{"newtype":"string"}]]},
    Result2: {"enum":[["Ok",{"newtype":"bool"}],["Err",{"newtype":"unit"}]]},
    Sample: {"enum":[["Nothing","unit"],["Unsigned",{"tuple":["u8","u16","u32","u64","u128"]}],["Signed",{"tuple":["i8","i16","i32","i64","i128"]}],["Floats",{"tuple":["f32","f64","f32","f64"]}],["Text",{"tuple":["string","char"]}],["Flag",{"newtype":"bool"}],["Bytes",{"struct":[["list","bytes"],["array",{"byte_array":2}],["wide",{"tuple":["u16","u16"]}]]}],["Own",{"tuple":["blob_id","bytes","public_key","digest"]}],["Times",{"tuple":[{"list":"time"},{"ref":"Duration"}]}],["Options",{"tuple":[{"list":{"option":{"option":"u8"}}},{"option":"unit"}]}],["Names",{"newtype":{"map":["string","u8"]}}],["Numbers",{"newtype":{"map":["u16",{"ref":"Point"}]}}],["Message",{"newtype":{"ref":"Message"}}],["Units",{"newtype":{"list":"unit"}}],["Nested",{"newtype":{"ref":"Sample"}}]]},
    UserId: {"newtype":"public_key"},
  },
};
