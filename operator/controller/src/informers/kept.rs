//! The form in which a store keeps an object.
//!
//! A decoded object is several times as large as its JSON, because it has room for each field that is
//! not set, and each map allocates room for eleven entries. So objects are *packed*: they are kept
//! as compressed JSON and decoded again for the pass that reads them. Objects of one kind look alike, so
//! the first one is the dictionary for all others, and each keeps little more than how it differs.

use std::sync::{Arc, OnceLock};

use anyhow::Result;
use lz4_flex::block::{compress_prepend_size_with_dict, decompress_size_prepended_with_dict};
use serde_json::Value;

use super::Watched;
use crate::{error_chain::ErrorChain, key::ObjectKey};

/// Each compression reads the whole dictionary. This is enough for the StatefulSet of a database.
const DICTIONARY_BYTES_MAX: usize = 8 << 10;

#[derive(Debug)]
pub(super) enum Kept<T> {
    Decoded(Arc<T>),
    Packed(Box<[u8]>),
}

/// Packs and unpacks the objects of one kind.
#[derive(Debug, Default)]
pub(super) struct Packer {
    dictionary: OnceLock<Box<[u8]>>,
}

impl Packer {
    pub(super) fn keep<T: Watched>(&self, object: &Arc<T>) -> Kept<T> {
        // The way over a `Value` needs no serializer and no parser for each kind, see `untyped`.
        match serde_json::to_value(&**object) {
            Ok(value) => Kept::Packed(self.pack(&value)),
            // The object only takes more memory then.
            Err(_) => Kept::Decoded(Arc::clone(object)),
        }
    }

    /// `None` only by a bug, because the type has written the JSON that it reads here.
    pub(super) fn object<T: Watched>(&self, key: &ObjectKey, kept: &Kept<T>) -> Option<Arc<T>> {
        let packed = match kept {
            Kept::Decoded(object) => return Some(Arc::clone(object)),
            Kept::Packed(packed) => packed,
        };
        let unpacked = self.unpack(packed);
        match unpacked.and_then(|value| Ok(serde_json::from_value(value)?)) {
            Ok(object) => Some(Arc::new(object)),
            Err(error) => {
                tracing::error!(
                    kind = %T::kind(&()),
                    object = %key,
                    error = %ErrorChain(&*error),
                    "failed to unpack an object; it is ignored until it changes",
                );
                None
            }
        }
    }

    fn pack(&self, value: &Value) -> Box<[u8]> {
        let json = value.to_string().into_bytes();
        let first = || json[..json.len().min(DICTIONARY_BYTES_MAX)].into();
        let packed = compress_prepend_size_with_dict(&json, self.dictionary.get_or_init(first));
        // A copy, because shrinking the buffer would leave a gap beside each object.
        packed.as_slice().into()
    }

    fn unpack(&self, packed: &[u8]) -> Result<Value> {
        let dictionary = self.dictionary.get().map_or(&[][..], AsRef::as_ref);
        let json = decompress_size_prepended_with_dict(packed, dictionary)?;
        Ok(serde_json::from_slice(&json)?)
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::{
        apps::v1::{ControllerRevision, Deployment, StatefulSet},
        autoscaling::v2::HorizontalPodAutoscaler,
        batch::v1::Job,
        core::v1::{ConfigMap, Pod, Service},
        discovery::v1::EndpointSlice,
        policy::v1::PodDisruptionBudget,
    };
    use orlop_crds::{AppPlatform, AppService, BrokerTier, CacheTier, DatabaseTier, WorkerPool};
    use serde_json::json;

    use super::*;

    /// Objects that a real API server has returned.
    const STORED: [&str; 3] = [
        include_str!("../../../plan/tests/fixtures/released/02d7708/kinds.jsonl"),
        include_str!("../../../plan/tests/fixtures/released/ad57d67/shop.jsonl"),
        include_str!("../../../plan/tests/fixtures/released/342318f/services.jsonl"),
    ];

    fn stored<T: Watched>() -> Vec<Arc<T>> {
        let lines = STORED.iter().flat_map(|file| file.lines());
        let values = lines.map(|line| serde_json::from_str::<Value>(line).unwrap());
        let of_kind = values.filter(|value| value["kind"] == *T::kind(&()));
        let objects = of_kind.map(|value| Arc::new(serde_json::from_value(value).unwrap()));
        objects.collect()
    }

    /// Returns the bytes of all objects of the kind as JSON and packed.
    fn round_trip<T: Watched + PartialEq>() -> (usize, usize) {
        let (packer, objects) = (Packer::default(), stored::<T>());
        assert!(!objects.is_empty(), "no {} is stored", T::kind(&()));
        let (mut json_bytes, mut packed_bytes) = (0, 0);
        for object in objects {
            let kept = packer.keep(&object);
            let Kept::Packed(bytes) = &kept else {
                panic!("{object:?} is not packed");
            };
            json_bytes += json!(*object).to_string().len();
            packed_bytes += bytes.len();
            let key = ObjectKey::of(object.meta());
            assert_eq!(packer.object(&key, &kept), Some(object));
        }
        (json_bytes, packed_bytes)
    }

    #[test]
    fn stored_objects_come_back_equal_from_less_than_half_of_their_json() {
        let sizes = [
            round_trip::<AppPlatform>(),
            round_trip::<AppService>(),
            round_trip::<BrokerTier>(),
            round_trip::<CacheTier>(),
            round_trip::<DatabaseTier>(),
            round_trip::<WorkerPool>(),
            round_trip::<ConfigMap>(),
            round_trip::<ControllerRevision>(),
            round_trip::<Deployment>(),
            round_trip::<EndpointSlice>(),
            round_trip::<HorizontalPodAutoscaler>(),
            round_trip::<Job>(),
            round_trip::<Pod>(),
            round_trip::<PodDisruptionBudget>(),
            round_trip::<Service>(),
            round_trip::<StatefulSet>(),
        ];
        let json: usize = sizes.iter().map(|(json, _)| json).sum();
        let packed: usize = sizes.iter().map(|(_, packed)| packed).sum();
        assert!(packed * 2 < json, "{sizes:?}");
    }

    #[test]
    fn an_object_that_is_larger_than_the_dictionary_comes_back_equal() {
        let packer = Packer::default();
        for letter in ["a", "ä"] {
            let text: String = (0..100_000)
                .flat_map(|n| [letter.into(), n.to_string()])
                .collect();
            let value = json!({"data": {"text": text}, "binaryData": {"bytes": "AP8="}});
            let object = Arc::new(serde_json::from_value::<ConfigMap>(value).unwrap());
            let kept = packer.keep(&object);
            assert_eq!(packer.object(&ObjectKey::new("", ""), &kept), Some(object));
        }
    }
}
