//! Cron schedules in UTC.

use std::{cmp::Ordering, str::FromStr};

use croner::{
    Cron,
    errors::CronError,
    time::{CivilDate, CivilDateTime, CivilTime, CronDateTime, Resolution, Weekday},
};
use jiff::{SignedDuration, Timestamp, civil::DateTime, tz::Offset};

/// A schedule in the syntax of a CronJob: `30 3 * * *` or `@daily`.
#[derive(Clone, Debug)]
pub struct Schedule(Cron);

impl FromStr for Schedule {
    type Err = CronError;

    fn from_str(text: &str) -> Result<Self, CronError> {
        let cron: Cron = text.replace("@midnight", "@daily").parse()?;
        // A schedule for the 30th of February can be parsed, but has no time.
        cron.find_next_occurrence(&Utc(Timestamp::UNIX_EPOCH), true)?;
        Ok(Self(cron))
    }
}

impl Schedule {
    /// The first time of the schedule after `time`.
    #[must_use]
    pub fn next_after(&self, time: Timestamp) -> Option<Timestamp> {
        let next = self.0.find_next_occurrence(&Utc(time), false);
        next.ok().map(|next| next.0)
    }
}

/// A time as croner needs it. Its own implementation is for another version of jiff.
#[derive(Clone)]
struct Utc(Timestamp);

impl CronDateTime for Utc {
    fn to_civil(&self) -> CivilDateTime {
        let time = Offset::UTC.to_datetime(self.0);
        let number = |part: i8| u32::from(part.unsigned_abs());
        CivilDateTime::new(
            CivilDate::from_parts_unchecked(
                time.year().into(),
                number(time.month()),
                number(time.day()),
            ),
            CivilTime::from_parts_unchecked(
                number(time.hour()),
                number(time.minute()),
                number(time.second()),
            ),
        )
    }

    fn civil_weekday(&self) -> Weekday {
        let weekday = Offset::UTC.to_datetime(self.0).weekday();
        Weekday::from_days_from_sunday(weekday.to_sunday_zero_offset().unsigned_abs().into())
    }

    fn resolve_civil(&self, civil: CivilDateTime) -> Result<Resolution<Self>, CronError> {
        let time = civil.to_string().parse::<DateTime>();
        let time = time.and_then(|time| Offset::UTC.to_timestamp(time));
        let time = time.map_err(|_| CronError::InvalidTime)?;
        Ok(Resolution::Single(Self(time)))
    }

    fn checked_add_seconds(&self, seconds: i64) -> Option<Self> {
        let later = self.0.checked_add(SignedDuration::from_secs(seconds));
        later.ok().map(Self)
    }

    fn cmp_instant(&self, other: &Self) -> Ordering {
        self.0.cmp(&other.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_time_is_that_of_a_cron_job() {
        // A Monday.
        let now = "2026-12-28T03:00:00.5Z".parse().unwrap();
        for (schedule, next) in [
            ("0 3 * * *", "2026-12-29T03:00:00Z"),
            ("*/15 * * * *", "2026-12-28T03:15:00Z"),
            ("30 1 * * SUN", "2027-01-03T01:30:00Z"),
            ("0 0 31 * 2", "2026-12-29T00:00:00Z"),
            ("@midnight", "2026-12-29T00:00:00Z"),
        ] {
            let found = schedule.parse::<Schedule>().unwrap().next_after(now);
            assert_eq!(found.unwrap().to_string(), next, "{schedule}");
        }
    }

    #[test]
    fn a_schedule_without_a_time_is_refused() {
        for schedule in ["61 * * * *", "0 0 30 2 *", "a b c d e"] {
            assert!(schedule.parse::<Schedule>().is_err(), "{schedule}");
        }
    }
}
