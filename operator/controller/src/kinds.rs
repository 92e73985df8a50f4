//! The kinds with a controller.

use orlop_crds::CommonStatus;
use orlop_plan::{Kind, Neighbour, Reconcile};

use crate::informers::Watched;

/// A kind with a controller.
pub(crate) trait Primary: Reconcile + Watched {
    const KIND: Kind;

    /// Name of the controller in metrics and logs: the kind in lowercase, as in the field manager.
    fn controller() -> &'static str {
        Self::FIELD_MANAGER.trim_start_matches("orlop-")
    }

    /// An object without a status is not ready.
    fn is_ready(&self) -> bool {
        self.status().is_some_and(CommonStatus::is_ready)
    }

    /// What the other objects in the namespace know about this one.
    fn neighbour(&self) -> Neighbour {
        let status = self.status().map(|it| it as &dyn CommonStatus);
        Neighbour::new(Self::KIND, self.meta(), status)
    }
}

macro_rules! primary {
    ($($kind:ident),*) => {
        $(impl Primary for orlop_crds::$kind {
            const KIND: Kind = Kind::$kind;
        })*
    };
}
orlop_crds::for_each_kind!(primary);
