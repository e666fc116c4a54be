/**
 * The version of etcd whose behaviour clients may assume. Check these before raising it:
 *
 * - kube-apiserver infers from 3.5.13 that a progress notification never overtakes an event. It infers nothing from a
 *   later version, and finds out about newer methods by calling them (`feature_support_checker.go`).
 * - kubeadm 1.34 only compares the number with its minimum of 3.5.24 (`ExternalEtcdVersionCheck`). It does not manage
 *   the members of an external etcd.
 * - etcd's changelog from 3.5.14 to 3.5.24 has these changes that a client can see, and all hold here. A watch from the
 *   compaction revision gets a deletion at that revision (3.5.16, 3.5.18). A transaction is never applied in part
 *   (3.5.17). A watch from a future revision gets no earlier events (3.5.22). The renewal of a revoked lease does not
 *   succeed (3.5.23). A watch from a negative revision is refused (3.5.24).
 */
export const ETCD_VERSION = '3.5.24';

/** etcd reports the version of a cluster with a patch number of 0. */
export const ETCD_CLUSTER_VERSION = '3.5.0';
