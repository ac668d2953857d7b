//! An application's own sections of `config/config.toml`.

use crate::process::locked;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Serialize, Serializer};
use std::collections::BTreeMap;
use std::sync::Mutex;
use toml::Table;
use toml::de::{DeTable, Error, ValueDeserializer};

static REGISTERED: Mutex<BTreeMap<&str, Registered>> = Mutex::new(BTreeMap::new());

/// A section of the replica's configuration that belongs to the application.
///
/// Give the type the attribute `#[serde(default, deny_unknown_fields)]`, so that every key is
/// optional and a misspelt one gets a suggestion.
pub trait Section: Default + Serialize + DeserializeOwned {
    /// The section's name in lower case. It must differ from those of the replica's own sections.
    const NAME: &'static str;
    /// Each key and its description, which `config explain` prints.
    const KEYS: &'static [(&'static str, &'static str)];

    /// Checks the values.
    ///
    /// # Errors
    /// Returns a message that names the invalid key, as `section.key`, and the valid values.
    fn check(&self) -> Result<(), String>;
}

/// Registers a section whose name the caller has checked.
pub(crate) fn add_section<S: Section>() {
    let defaults = Table::try_from(S::default());
    assert!(defaults.is_ok(), "the section [{}] must be a struct that TOML can represent", S::NAME);
    let section = Registered {
        keys: S::KEYS,
        defaults: defaults.unwrap_or_default(),
        read: |values| Table::try_from(S::deserialize(values)?).map_err(Error::custom),
        check: |values| values.clone().try_into::<S>().map_err(|error| error.to_string())?.check(),
    };
    locked(&REGISTERED).insert(S::NAME, section);
}

/// A [`Section`] without its type.
#[derive(Clone)]
pub(crate) struct Registered {
    pub(crate) keys: &'static [(&'static str, &'static str)],
    pub(crate) defaults: Table,
    /// Returns the values with the defaults filled in.
    read: fn(ValueDeserializer<'_>) -> Result<Table, Error>,
    check: fn(&Table) -> Result<(), String>,
}

pub(crate) fn registered_sections() -> BTreeMap<&'static str, Registered> {
    locked(&REGISTERED).clone()
}

/// The values of the registered sections that a configuration contains.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct AppSections(BTreeMap<&'static str, Table>);

// Only a value of `nan` differs from itself.
impl Eq for AppSections {}

impl AppSections {
    /// Removes the registered sections from a parsed file, and reads them.
    pub(crate) fn take_from(file: &mut DeTable<'_>) -> Result<Self, Error> {
        let mut sections = BTreeMap::new();
        for (name, section) in registered_sections() {
            if let Some(values) = file.remove(name) {
                sections.insert(name, (section.read)(values.into())?);
            }
        }
        Ok(Self(sections))
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        let registered = registered_sections();
        self.0.iter().try_for_each(|(name, values)| (registered[name].check)(values))
    }

    /// Returns a section's values, or its defaults if the configuration lacks it.
    pub(crate) fn get<S: Section>(&self) -> S {
        // The conversion cannot fail, because `check` has made it before.
        self.0.get(S::NAME).and_then(|values| values.clone().try_into().ok()).unwrap_or_default()
    }
}

impl Serialize for AppSections {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let registered = registered_sections();
        let sections = self.0.iter().map(|(name, values)| (name, InOrder(values, registered[name].keys)));
        serializer.collect_map(sections)
    }
}

/// A section's values in the order of its keys, because a table sorts them by name.
struct InOrder<'a>(&'a Table, &'a [(&'a str, &'a str)]);

impl Serialize for InOrder<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut values = Vec::from_iter(self.0);
        values.sort_by_key(|(name, _)| self.1.iter().position(|(key, _)| *key == name.as_str()));
        serializer.collect_map(values)
    }
}
