//! A trigger that marks a new address of a user as unverified, whoever stores it.
//!
//! A revision with the event `AddressUnverified` does that itself. But after an undo, a revision without it changes the
//! address and leaves `emailVerified` as it is. The next release would then trust an address that nobody has proved.

use orlop_contract::{
    api::{EMAIL_FIELD, VERIFIED_FIELD},
    types::{Entity, EventOn},
};
use serde::{Deserialize, Serialize};

use crate::request::etag;

/// Turns the trigger off for the next update of the user with this id, in which a caller sets the mark too.
pub(crate) const SUSPEND: &str = "select set_config('orlop.sets_verified', $1::uuid::text, true)";

/// It reads the rows as JSON, so that it neither prevents the removal of a column nor fails after it.
const FUNCTION: &str = "
create or replace function orlop_unverify() returns trigger language plpgsql as $$
begin
    if current_setting('orlop.sets_verified', true) = new.id::text then
        perform set_config('orlop.sets_verified', '', true);
    elsif to_jsonb(new)->tg_argv[0] is distinct from to_jsonb(old)->tg_argv[0]
        and to_jsonb(old)->tg_argv[1] = 'true'
    then
        return jsonb_populate_record(new, jsonb_build_object(tg_argv[1], false));
    end if;
    return new;
end $$";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trigger {
    pub(super) table: String,
    /// It follows from the table and the columns, so two revisions never mean different triggers by one name.
    pub(super) name: String,
    arguments: String,
}

impl Trigger {
    /// `None` unless the type verifies addresses.
    pub(super) fn of(entity: &Entity) -> Option<Self> {
        if !entity.publishes(EventOn::AddressUnverified) {
            return None;
        }
        let (address, mark) = (entity.column(EMAIL_FIELD)?, entity.column(VERIFIED_FIELD)?);
        let arguments = format!("'{}', '{}'", address.column, mark.column);
        let hash = etag::fingerprint(format!("{} {arguments}", entity.table).as_bytes());
        Some(Self {
            table: entity.table.clone(),
            name: format!("orlop_unverify_{hash}"),
            arguments,
        })
    }

    pub(super) fn create(&self) -> String {
        let Self {
            table,
            name,
            arguments,
        } = self;
        format!(
            "{FUNCTION}; create trigger {name} before update on \"{table}\" for each row execute function orlop_unverify({arguments})"
        )
    }
}
