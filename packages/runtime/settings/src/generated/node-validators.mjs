// Generated from schemas/ by compile-validators.ts; do not edit.
/* oxlint-disable */
// oxfmt-ignore
export const NODE_VALIDATORS = (() => {

const schema34 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/node-configuration.schema.json","title":"node-configuration","description":"The configuration file of hypersync serve. Each key's description says when a change takes effect.","type":"object","required":["consensus"],"properties":{"consensus":{"type":"object","required":["node_id"],"properties":{"node_id":{"type":"string","pattern":"^[a-z0-9._-]{1,64}$","description":"1 to 64 characters of a-z 0-9 . _ -: the name of this node, which must match its certificate; never changes"},"cluster_name":{"type":"string","pattern":"^[A-Za-z0-9._-]{1,64}$","default":"hypersync","description":"1 to 64 characters of A-Z a-z 0-9 . _ -: the name that distinguishes this cluster from others; takes effect at a restart"},"bind_address":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$","default":"0.0.0.0:7000","description":"host:port on which this node listens for peers; takes effect at a restart"},"client_address":{"type":"string","pattern":"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$","description":"host:port on which this node serves gRPC clients, or off (default: loopback, at the port of bind_address + 100); takes effect at a restart"},"api_address":{"type":"string","pattern":"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$","description":"host:port on which this node serves the REST API and dashboard, or off (default: loopback, at the port of bind_address + 1000); takes effect at a restart"},"etcd_address":{"type":"string","pattern":"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$","description":"host:port on which this node serves the etcd v3 API, or off (default: off); takes effect at a restart"},"etcd_advertised_address":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]{1,253}):[0-9]{1,5}$","description":"host:port at which etcd clients reach this node, for the member list (default: etcd_address, with this node's host name in place of a wildcard); takes effect at a restart"},"etcd":{"type":"object","properties":{"max_connections":{"type":"integer","minimum":1,"maximum":1000000,"description":"the number of connections to the etcd API (default: 16384), which is lowered if the limit on open files is too low; takes effect at a restart"},"max_concurrent_streams":{"type":"integer","minimum":1,"maximum":4294967295,"description":"the number of concurrent calls on one connection (default: 65536, or as many as the memory allows); takes effect at a restart"},"max_client_requests":{"type":"integer","minimum":1,"maximum":10000000,"description":"the number of one client's open calls, other than watches (default: 65536); takes effect at a restart"},"max_client_watches":{"type":"integer","minimum":1,"maximum":10000000,"description":"the number of one client's watches and watch streams (default: 262144); takes effect at a restart"},"progress_notify_interval":{"type":"string","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$","description":"a duration such as 500ms, 5s or 10m: the interval of a watch's progress notifications (default: 5s); takes effect at a restart"},"keepalive_interval":{"type":"string","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$","description":"a duration such as 500ms, 5s or 10m: how long a connection may be silent before it is pinged (default: 2h); takes effect at a restart"},"keepalive_timeout":{"type":"string","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$","description":"a duration such as 500ms, 5s or 10m: how long it may then stay silent before it is closed (default: 20s); takes effect at a restart"},"response_memory":{"anyOf":[{"type":"string","maxLength":32},{"type":"integer"}],"description":"a size of at least 16MiB (default and maximum: the node's share for responses): the memory for ranges and watch events, beyond which large ones wait; takes effect at a restart"}},"additionalProperties":false,"description":"the resources of this node's etcd API"},"data_dir":{"type":"string","minLength":1,"maxLength":4096,"description":"the data directory, which no other node may share (default: nodes/NODE_ID in the installation); takes effect at a restart"},"peers":{"type":"array","maxItems":1024,"default":[],"description":"the other members; the list may include this node, so that all nodes can share it; used only at bootstrap, so change a running cluster with hypersync members","items":{"type":"object","properties":{"address":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$","description":"host:port at which this node reaches the member: its bind_address, or a NAT or proxy in front of it; optional with discovery"},"id":{"type":"string","pattern":"^[a-z0-9._-]{1,64}$","description":"1 to 64 characters of a-z 0-9 . _ -: the member's node_id (default: the first label of its host name; for an IP address or localhost, the name in its certificate)"},"weight":{"type":"integer","minimum":1,"maximum":4294967296,"default":1,"description":"the member's voting weight, for mechanisms with weighted voting"},"public_key":{"type":"string","pattern":"^[0-9a-f]{64}$","description":"64 hex digits: the member's Ed25519 public key, for mechanisms that sign messages"}},"additionalProperties":false,"description":"a member of the cluster"}},"personal_data":{"type":"object","properties":{"enabled":{"type":"boolean","description":"whether this node keeps data keys and serves personal data; set it on all members; takes effect at a restart"},"key_dir":{"type":"string","minLength":1,"maxLength":4096,"description":"the directory of the data keys, by default personal-data in the data directory; keep it out of file system backups; takes effect at a restart"}},"additionalProperties":false,"description":"personal data that can be erased from every copy"},"multi_signatures":{"type":"object","required":["key_file","members_file"],"properties":{"key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with this node's ML-DSA-87 key, from hypersync multisig keygen; takes effect at a restart"},"members_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the file with the ML-DSA-87 public key of every member; new lines are read without a restart, and another path takes effect at a restart"}},"additionalProperties":false,"description":"post-quantum certificates of epochs and checkpoints, on the QM tiers"},"discovery":{"type":"string","pattern":"^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$","description":"dns:name:port, srv:name or kubernetes:service (using the port named peers): a source that is polled for member addresses; it overrides the addresses in peers but never changes membership; takes effect at a restart"},"log_level":{"enum":["debug","info","warn","error"],"default":"info","description":"the minimum level of the log on stderr; takes effect at a restart"},"traces_endpoint":{"type":"string","pattern":"^https?://[^\\s]{1,2000}$","description":"the URL of an OpenTelemetry collector for request traces (OTLP over HTTP, such as http://127.0.0.1:4318/v1/traces); if unset, the OTEL_EXPORTER_OTLP variables apply; takes effect at a restart"},"record":{"type":"boolean","default":false,"description":"whether to record the latest 64 MiB of calls to the mechanism, for hypersync replay; takes effect at a restart"},"join":{"type":"boolean","default":false,"description":"whether this node joins a running cluster: instead of bootstrapping, it waits for hypersync members add; takes effect at a restart"},"rejoin":{"type":"boolean","description":"whether this node asks to be readmitted after it has lost its data or its consensus log is damaged; on by default; takes effect at a restart"},"refound":{"type":"boolean","description":"whether this node founds a new cluster once every member in its cluster file has an empty data directory; on by default; takes effect at a restart"},"cluster_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the file outside the data directory in which this node remembers its cluster, or off; by default NODE_ID.cluster.json beside the configuration file; takes effect at a restart"},"feature_version":{"type":"integer","minimum":1,"maximum":5,"description":"the cluster feature version (default: the newest that the installation supports); it must match on all members; 1 lets nodes of release 0.1.0 take part, 2 those of 0.2.0, 3 those of 0.3.0, and 4 those of 0.4.0; used only at bootstrap, so raise it in a running cluster with hypersync feature-version"},"governance":{"type":"object","properties":{"enabled":{"type":"boolean","description":"whether voting weights come from stake, reputation and uptime (default: false); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"},"minimum_stake":{"type":"integer","minimum":1,"maximum":1000000000,"description":"the stake that every member must hold (default: 1000); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"},"slash_percent":{"type":"integer","minimum":1,"maximum":90,"description":"the percentage of its stake that a convicted member loses (default: 50); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"},"epoch_seconds":{"type":"integer","minimum":5,"maximum":604800,"description":"the number of seconds after which the weights are recomputed (default: 3600); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"}},"additionalProperties":false,"description":"the governance settings, which need a Byzantine total-order mechanism and feature version 2"},"state":{"type":"object","properties":{"quota":{"anyOf":[{"type":"string","maxLength":32},{"type":"integer"}],"description":"a size from 64KiB to 8GiB (default: 2GiB): the limit on the keys and values under a total-order mechanism; it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"},"history":{"type":"integer","minimum":1,"maximum":10000000,"description":"the number of revisions that automatic compaction keeps (default: 100000); it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"},"request_size":{"anyOf":[{"type":"string","maxLength":32},{"type":"integer"}],"description":"a size from 1MiB to 10MiB (default: 1.5MiB): the limit on the keys and values of one request, which needs feature version 3; it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"},"txn_operations":{"type":"integer","minimum":128,"maximum":32768,"description":"the limit on the operations in a branch of a transaction (default: 128), which needs feature version 3; it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"}},"additionalProperties":false,"description":"the limits of the built-in store, which need feature version 2"},"protocol":{"type":"object","default":{},"properties":{"type":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"a mechanism ID, such as raft; if unset, the node waits for hypersync select if api_address is given, and otherwise uses the first installed of raft, paxos, quorum and vector-clock; used only at bootstrap, so change a running cluster with hypersync migrate"},"timeout":{"type":"string","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$","default":"5s","description":"a duration such as 500ms, 5s or 1m: the timeout after which a proposal or read is retried; takes effect at a restart"},"retries":{"type":"integer","minimum":0,"maximum":100,"default":3,"description":"the number of retries before a request fails; a write is never applied twice; takes effect at a restart"},"config":{"type":"object","maxProperties":64,"default":{},"propertyNames":{"pattern":"^[a-z][A-Za-z0-9_]{0,63}$"},"additionalProperties":{"type":["string","number","boolean"]},"description":"overrides of the tier's defaults for the mechanism, which hypersync info lists, in camelCase or snake_case; used only at bootstrap, so change a running cluster with hypersync migrate"}},"additionalProperties":false,"description":"the consensus mechanism of the cluster"},"audit":{"description":"what the audit log records, its retention, signed checkpoints and full-disk policy","type":"object","properties":{"retention_days":{"type":"integer","minimum":1,"maximum":36500,"description":"a number of days from 1 to 36500, after which audit files are removed unless a legal hold is in force; by default they are kept; takes effect at a restart"},"when_full":{"enum":["continue","refuse-writes","refuse-all"],"description":"continue (the default), refuse-writes or refuse-all: what the node does with requests while its audit log cannot be written; takes effect at a restart"},"checkpoint_key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with the Ed25519 key that signs checkpoints of the audit log; takes effect at a restart"},"checkpoint_dir":{"type":"string","minLength":1,"maxLength":4096,"description":"the directory for signed checkpoints, preferably on another host; takes effect at a restart"},"checkpoint_interval":{"type":"string","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$","description":"a duration such as 30s, 10m (the default) or 1h: the interval between checkpoints; takes effect at a restart"},"record_reads":{"type":"array","maxItems":32,"items":{"type":"string","maxLength":256},"description":"a list of up to 32 key prefixes under which reads are recorded with their client; takes effect at a restart"},"record_writes":{"type":"array","maxItems":32,"items":{"type":"string","maxLength":256},"description":"a list of up to 32 key prefixes under which writes are recorded with their client; takes effect at a restart"}},"additionalProperties":false},"security":{"type":"object","default":{},"properties":{"tls_enabled":{"type":"boolean","default":true,"description":"whether members authenticate each other with mutual TLS; false is allowed only for loopback addresses; takes effect at a restart"},"cert_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with this node's certificate; reloaded on SIGHUP"},"key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with the certificate's private key; reloaded on SIGHUP"},"ca_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with the CA certificates that peers are verified against; reloaded on SIGHUP"},"api_tokens_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the file of tokens for the REST API and gRPC clients; each line has a role (read, write or admin), a name and the token's SHA-256; required if the API is reachable from other hosts; reloaded on SIGHUP"},"access_policy_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the file of roles and rules that decide what each client may do; without it, the role of the token or certificate decides; reloaded on SIGHUP"},"signing_key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with this node's Ed25519 key, for mechanisms that sign messages; takes effect at a restart"},"explicit_policy":{"type":"boolean","description":"whether this node refuses a new access policy that omits unlisted, or the roles of a principal that it confines; init, join and the Helm chart turn it on; takes effect at a restart"},"recovery_admin":{"type":"string","minLength":1,"maxLength":256,"description":"the name of a client with the role admin that may change the access policy through this node whatever the policy says; set it only to end a lock-out; takes effect at a restart"}},"additionalProperties":false,"description":"authentication of members and clients"},"fault_tolerance":{"type":"object","default":{},"properties":{"failure_detector":{"const":"phi_accrual","default":"phi_accrual","description":"the failure detector (only one is available); takes effect at a restart"},"suspect_threshold":{"type":"number","minimum":0.5,"maximum":100,"default":8,"description":"the phi value at which a peer is suspected; 8 means a false suspicion once in a hundred million; takes effect at a restart"},"heartbeat_interval":{"type":"string","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$","default":"1s","description":"a duration such as 500ms, 5s or 1m: the interval between heartbeats; takes effect at a restart"},"max_clock_error":{"type":"string","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$","default":"100ms","description":"a duration such as 500ms, 5s or 1m: the maximum error of this machine's clock, for mechanisms that depend on time; takes effect at a restart"}},"additionalProperties":false,"description":"failure detection and clock assumptions"}},"additionalProperties":false,"description":"the settings of this node"}},"additionalProperties":false};
const func1 = Object.prototype.hasOwnProperty;
const pattern44 = new RegExp("^[a-z0-9._-]{1,64}$", "u");
const pattern45 = new RegExp("^[A-Za-z0-9._-]{1,64}$", "u");
const pattern46 = new RegExp("^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$", "u");
const pattern47 = new RegExp("^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$", "u");
const pattern50 = new RegExp("^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]{1,253}):[0-9]{1,5}$", "u");
const pattern51 = new RegExp("^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$", "u");
const pattern56 = new RegExp("^[0-9a-f]{64}$", "u");
const pattern57 = new RegExp("^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$", "u");
const pattern58 = new RegExp("^https?://[^\\s]{1,2000}$", "u");
const pattern10 = new RegExp("^[a-z][a-z0-9-]{0,63}$", "u");
const pattern61 = new RegExp("^[a-z][A-Za-z0-9_]{0,63}$", "u");

function validate86(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/node-configuration.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate86.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((data.consensus === undefined) && (missing0 = "consensus")){
validate86.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema34.required,parentSchema:schema34,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(key0 === "consensus")){
validate86.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema34,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.consensus !== undefined){
let data0 = data.consensus;
const _errs2 = errors;
if(errors === _errs2){
if(data0 && typeof data0 == "object" && !Array.isArray(data0)){
if(data0.cluster_name === undefined){
data0.cluster_name = "hypersync";
}
if(data0.bind_address === undefined){
data0.bind_address = "0.0.0.0:7000";
}
if(data0.peers === undefined){
data0.peers = [];
}
if(data0.log_level === undefined){
data0.log_level = "info";
}
if(data0.record === undefined){
data0.record = false;
}
if(data0.join === undefined){
data0.join = false;
}
if(data0.protocol === undefined){
data0.protocol = {};
}
if(data0.security === undefined){
data0.security = {};
}
if(data0.fault_tolerance === undefined){
data0.fault_tolerance = {};
}
let missing1;
if((data0.node_id === undefined) && (missing1 = "node_id")){
validate86.errors = [{instancePath:instancePath+"/consensus",schemaPath:"#/properties/consensus/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema34.properties.consensus.required,parentSchema:schema34.properties.consensus,data:data0}];
return false;
}
else {
const _errs4 = errors;
for(const key1 in data0){
if(!(func1.call(schema34.properties.consensus.properties, key1))){
validate86.errors = [{instancePath:instancePath+"/consensus",schemaPath:"#/properties/consensus/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus,data:data0}];
return false;
break;
}
}
if(_errs4 === errors){
if(data0.node_id !== undefined){
let data1 = data0.node_id;
const _errs5 = errors;
if(errors === _errs5){
if(typeof data1 === "string"){
if(!pattern44.test(data1)){
validate86.errors = [{instancePath:instancePath+"/consensus/node_id",schemaPath:"#/properties/consensus/properties/node_id/pattern",keyword:"pattern",params:{pattern: "^[a-z0-9._-]{1,64}$"},message:"must match pattern \""+"^[a-z0-9._-]{1,64}$"+"\"",schema:"^[a-z0-9._-]{1,64}$",parentSchema:schema34.properties.consensus.properties.node_id,data:data1}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/node_id",schemaPath:"#/properties/consensus/properties/node_id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.node_id.type,parentSchema:schema34.properties.consensus.properties.node_id,data:data1}];
return false;
}
}
var valid1 = _errs5 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data2 = data0.cluster_name;
const _errs7 = errors;
if(errors === _errs7){
if(typeof data2 === "string"){
if(!pattern45.test(data2)){
validate86.errors = [{instancePath:instancePath+"/consensus/cluster_name",schemaPath:"#/properties/consensus/properties/cluster_name/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9._-]{1,64}$"},message:"must match pattern \""+"^[A-Za-z0-9._-]{1,64}$"+"\"",schema:"^[A-Za-z0-9._-]{1,64}$",parentSchema:schema34.properties.consensus.properties.cluster_name,data:data2}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/cluster_name",schemaPath:"#/properties/consensus/properties/cluster_name/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.cluster_name.type,parentSchema:schema34.properties.consensus.properties.cluster_name,data:data2}];
return false;
}
}
var valid1 = _errs7 === errors;
if(valid1){
let data3 = data0.bind_address;
const _errs9 = errors;
if(errors === _errs9){
if(typeof data3 === "string"){
if(!pattern46.test(data3)){
validate86.errors = [{instancePath:instancePath+"/consensus/bind_address",schemaPath:"#/properties/consensus/properties/bind_address/pattern",keyword:"pattern",params:{pattern: "^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$"},message:"must match pattern \""+"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$"+"\"",schema:"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$",parentSchema:schema34.properties.consensus.properties.bind_address,data:data3}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/bind_address",schemaPath:"#/properties/consensus/properties/bind_address/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.bind_address.type,parentSchema:schema34.properties.consensus.properties.bind_address,data:data3}];
return false;
}
}
var valid1 = _errs9 === errors;
if(valid1){
if(data0.client_address !== undefined){
let data4 = data0.client_address;
const _errs11 = errors;
if(errors === _errs11){
if(typeof data4 === "string"){
if(!pattern47.test(data4)){
validate86.errors = [{instancePath:instancePath+"/consensus/client_address",schemaPath:"#/properties/consensus/properties/client_address/pattern",keyword:"pattern",params:{pattern: "^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$"},message:"must match pattern \""+"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$"+"\"",schema:"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$",parentSchema:schema34.properties.consensus.properties.client_address,data:data4}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/client_address",schemaPath:"#/properties/consensus/properties/client_address/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.client_address.type,parentSchema:schema34.properties.consensus.properties.client_address,data:data4}];
return false;
}
}
var valid1 = _errs11 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.api_address !== undefined){
let data5 = data0.api_address;
const _errs13 = errors;
if(errors === _errs13){
if(typeof data5 === "string"){
if(!pattern47.test(data5)){
validate86.errors = [{instancePath:instancePath+"/consensus/api_address",schemaPath:"#/properties/consensus/properties/api_address/pattern",keyword:"pattern",params:{pattern: "^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$"},message:"must match pattern \""+"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$"+"\"",schema:"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$",parentSchema:schema34.properties.consensus.properties.api_address,data:data5}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/api_address",schemaPath:"#/properties/consensus/properties/api_address/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.api_address.type,parentSchema:schema34.properties.consensus.properties.api_address,data:data5}];
return false;
}
}
var valid1 = _errs13 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.etcd_address !== undefined){
let data6 = data0.etcd_address;
const _errs15 = errors;
if(errors === _errs15){
if(typeof data6 === "string"){
if(!pattern47.test(data6)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd_address",schemaPath:"#/properties/consensus/properties/etcd_address/pattern",keyword:"pattern",params:{pattern: "^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$"},message:"must match pattern \""+"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$"+"\"",schema:"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$",parentSchema:schema34.properties.consensus.properties.etcd_address,data:data6}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/etcd_address",schemaPath:"#/properties/consensus/properties/etcd_address/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.etcd_address.type,parentSchema:schema34.properties.consensus.properties.etcd_address,data:data6}];
return false;
}
}
var valid1 = _errs15 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.etcd_advertised_address !== undefined){
let data7 = data0.etcd_advertised_address;
const _errs17 = errors;
if(errors === _errs17){
if(typeof data7 === "string"){
if(!pattern50.test(data7)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd_advertised_address",schemaPath:"#/properties/consensus/properties/etcd_advertised_address/pattern",keyword:"pattern",params:{pattern: "^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]{1,253}):[0-9]{1,5}$"},message:"must match pattern \""+"^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]{1,253}):[0-9]{1,5}$"+"\"",schema:"^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]{1,253}):[0-9]{1,5}$",parentSchema:schema34.properties.consensus.properties.etcd_advertised_address,data:data7}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/etcd_advertised_address",schemaPath:"#/properties/consensus/properties/etcd_advertised_address/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.etcd_advertised_address.type,parentSchema:schema34.properties.consensus.properties.etcd_advertised_address,data:data7}];
return false;
}
}
var valid1 = _errs17 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.etcd !== undefined){
let data8 = data0.etcd;
const _errs19 = errors;
if(errors === _errs19){
if(data8 && typeof data8 == "object" && !Array.isArray(data8)){
const _errs21 = errors;
for(const key2 in data8){
if(!((((((((key2 === "max_connections") || (key2 === "max_concurrent_streams")) || (key2 === "max_client_requests")) || (key2 === "max_client_watches")) || (key2 === "progress_notify_interval")) || (key2 === "keepalive_interval")) || (key2 === "keepalive_timeout")) || (key2 === "response_memory"))){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd",schemaPath:"#/properties/consensus/properties/etcd/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.etcd,data:data8}];
return false;
break;
}
}
if(_errs21 === errors){
if(data8.max_connections !== undefined){
let data9 = data8.max_connections;
const _errs22 = errors;
if(!(((typeof data9 == "number") && (!(data9 % 1) && !isNaN(data9))) && (isFinite(data9)))){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_connections",schemaPath:"#/properties/consensus/properties/etcd/properties/max_connections/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.etcd.properties.max_connections.type,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_connections,data:data9}];
return false;
}
if(errors === _errs22){
if((typeof data9 == "number") && (isFinite(data9))){
if(data9 > 1000000 || isNaN(data9)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_connections",schemaPath:"#/properties/consensus/properties/etcd/properties/max_connections/maximum",keyword:"maximum",params:{comparison: "<=", limit: 1000000},message:"must be <= 1000000",schema:1000000,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_connections,data:data9}];
return false;
}
else {
if(data9 < 1 || isNaN(data9)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_connections",schemaPath:"#/properties/consensus/properties/etcd/properties/max_connections/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_connections,data:data9}];
return false;
}
}
}
}
var valid2 = _errs22 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data8.max_concurrent_streams !== undefined){
let data10 = data8.max_concurrent_streams;
const _errs24 = errors;
if(!(((typeof data10 == "number") && (!(data10 % 1) && !isNaN(data10))) && (isFinite(data10)))){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_concurrent_streams",schemaPath:"#/properties/consensus/properties/etcd/properties/max_concurrent_streams/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.etcd.properties.max_concurrent_streams.type,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_concurrent_streams,data:data10}];
return false;
}
if(errors === _errs24){
if((typeof data10 == "number") && (isFinite(data10))){
if(data10 > 4294967295 || isNaN(data10)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_concurrent_streams",schemaPath:"#/properties/consensus/properties/etcd/properties/max_concurrent_streams/maximum",keyword:"maximum",params:{comparison: "<=", limit: 4294967295},message:"must be <= 4294967295",schema:4294967295,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_concurrent_streams,data:data10}];
return false;
}
else {
if(data10 < 1 || isNaN(data10)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_concurrent_streams",schemaPath:"#/properties/consensus/properties/etcd/properties/max_concurrent_streams/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_concurrent_streams,data:data10}];
return false;
}
}
}
}
var valid2 = _errs24 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data8.max_client_requests !== undefined){
let data11 = data8.max_client_requests;
const _errs26 = errors;
if(!(((typeof data11 == "number") && (!(data11 % 1) && !isNaN(data11))) && (isFinite(data11)))){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_client_requests",schemaPath:"#/properties/consensus/properties/etcd/properties/max_client_requests/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.etcd.properties.max_client_requests.type,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_client_requests,data:data11}];
return false;
}
if(errors === _errs26){
if((typeof data11 == "number") && (isFinite(data11))){
if(data11 > 10000000 || isNaN(data11)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_client_requests",schemaPath:"#/properties/consensus/properties/etcd/properties/max_client_requests/maximum",keyword:"maximum",params:{comparison: "<=", limit: 10000000},message:"must be <= 10000000",schema:10000000,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_client_requests,data:data11}];
return false;
}
else {
if(data11 < 1 || isNaN(data11)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_client_requests",schemaPath:"#/properties/consensus/properties/etcd/properties/max_client_requests/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_client_requests,data:data11}];
return false;
}
}
}
}
var valid2 = _errs26 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data8.max_client_watches !== undefined){
let data12 = data8.max_client_watches;
const _errs28 = errors;
if(!(((typeof data12 == "number") && (!(data12 % 1) && !isNaN(data12))) && (isFinite(data12)))){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_client_watches",schemaPath:"#/properties/consensus/properties/etcd/properties/max_client_watches/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.etcd.properties.max_client_watches.type,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_client_watches,data:data12}];
return false;
}
if(errors === _errs28){
if((typeof data12 == "number") && (isFinite(data12))){
if(data12 > 10000000 || isNaN(data12)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_client_watches",schemaPath:"#/properties/consensus/properties/etcd/properties/max_client_watches/maximum",keyword:"maximum",params:{comparison: "<=", limit: 10000000},message:"must be <= 10000000",schema:10000000,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_client_watches,data:data12}];
return false;
}
else {
if(data12 < 1 || isNaN(data12)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/max_client_watches",schemaPath:"#/properties/consensus/properties/etcd/properties/max_client_watches/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.etcd.properties.max_client_watches,data:data12}];
return false;
}
}
}
}
var valid2 = _errs28 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data8.progress_notify_interval !== undefined){
let data13 = data8.progress_notify_interval;
const _errs30 = errors;
if(errors === _errs30){
if(typeof data13 === "string"){
if(!pattern51.test(data13)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/progress_notify_interval",schemaPath:"#/properties/consensus/properties/etcd/properties/progress_notify_interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema34.properties.consensus.properties.etcd.properties.progress_notify_interval,data:data13}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/progress_notify_interval",schemaPath:"#/properties/consensus/properties/etcd/properties/progress_notify_interval/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.etcd.properties.progress_notify_interval.type,parentSchema:schema34.properties.consensus.properties.etcd.properties.progress_notify_interval,data:data13}];
return false;
}
}
var valid2 = _errs30 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data8.keepalive_interval !== undefined){
let data14 = data8.keepalive_interval;
const _errs32 = errors;
if(errors === _errs32){
if(typeof data14 === "string"){
if(!pattern51.test(data14)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/keepalive_interval",schemaPath:"#/properties/consensus/properties/etcd/properties/keepalive_interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema34.properties.consensus.properties.etcd.properties.keepalive_interval,data:data14}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/keepalive_interval",schemaPath:"#/properties/consensus/properties/etcd/properties/keepalive_interval/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.etcd.properties.keepalive_interval.type,parentSchema:schema34.properties.consensus.properties.etcd.properties.keepalive_interval,data:data14}];
return false;
}
}
var valid2 = _errs32 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data8.keepalive_timeout !== undefined){
let data15 = data8.keepalive_timeout;
const _errs34 = errors;
if(errors === _errs34){
if(typeof data15 === "string"){
if(!pattern51.test(data15)){
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/keepalive_timeout",schemaPath:"#/properties/consensus/properties/etcd/properties/keepalive_timeout/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema34.properties.consensus.properties.etcd.properties.keepalive_timeout,data:data15}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/etcd/keepalive_timeout",schemaPath:"#/properties/consensus/properties/etcd/properties/keepalive_timeout/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.etcd.properties.keepalive_timeout.type,parentSchema:schema34.properties.consensus.properties.etcd.properties.keepalive_timeout,data:data15}];
return false;
}
}
var valid2 = _errs34 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data8.response_memory !== undefined){
let data16 = data8.response_memory;
const _errs36 = errors;
const _errs37 = errors;
let valid3 = false;
const _errs38 = errors;
if(errors === _errs38){
if(typeof data16 === "string"){
if(data16.length > 32){
const err0 = {instancePath:instancePath+"/consensus/etcd/response_memory",schemaPath:"#/properties/consensus/properties/etcd/properties/response_memory/anyOf/0/maxLength",keyword:"maxLength",params:{limit: 32},message:"must NOT have more than 32 characters",schema:32,parentSchema:schema34.properties.consensus.properties.etcd.properties.response_memory.anyOf[0],data:data16};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
else {
const err1 = {instancePath:instancePath+"/consensus/etcd/response_memory",schemaPath:"#/properties/consensus/properties/etcd/properties/response_memory/anyOf/0/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.etcd.properties.response_memory.anyOf[0].type,parentSchema:schema34.properties.consensus.properties.etcd.properties.response_memory.anyOf[0],data:data16};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
}
}
var _valid0 = _errs38 === errors;
valid3 = valid3 || _valid0;
const _errs40 = errors;
if(!(((typeof data16 == "number") && (!(data16 % 1) && !isNaN(data16))) && (isFinite(data16)))){
const err2 = {instancePath:instancePath+"/consensus/etcd/response_memory",schemaPath:"#/properties/consensus/properties/etcd/properties/response_memory/anyOf/1/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.etcd.properties.response_memory.anyOf[1].type,parentSchema:schema34.properties.consensus.properties.etcd.properties.response_memory.anyOf[1],data:data16};
if(vErrors === null){
vErrors = [err2];
}
else {
vErrors.push(err2);
}
errors++;
}
var _valid0 = _errs40 === errors;
valid3 = valid3 || _valid0;
if(!valid3){
const err3 = {instancePath:instancePath+"/consensus/etcd/response_memory",schemaPath:"#/properties/consensus/properties/etcd/properties/response_memory/anyOf",keyword:"anyOf",params:{},message:"must match a schema in anyOf",schema:schema34.properties.consensus.properties.etcd.properties.response_memory.anyOf,parentSchema:schema34.properties.consensus.properties.etcd.properties.response_memory,data:data16};
if(vErrors === null){
vErrors = [err3];
}
else {
vErrors.push(err3);
}
errors++;
validate86.errors = vErrors;
return false;
}
else {
errors = _errs37;
if(vErrors !== null){
if(_errs37){
vErrors.length = _errs37;
}
else {
vErrors = null;
}
}
}
var valid2 = _errs36 === errors;
}
else {
var valid2 = true;
}
}
}
}
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/etcd",schemaPath:"#/properties/consensus/properties/etcd/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.etcd.type,parentSchema:schema34.properties.consensus.properties.etcd,data:data8}];
return false;
}
}
var valid1 = _errs19 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.data_dir !== undefined){
let data17 = data0.data_dir;
const _errs42 = errors;
if(errors === _errs42){
if(typeof data17 === "string"){
if(data17.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/data_dir",schemaPath:"#/properties/consensus/properties/data_dir/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.data_dir,data:data17}];
return false;
}
else {
if(data17.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/data_dir",schemaPath:"#/properties/consensus/properties/data_dir/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.data_dir,data:data17}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/data_dir",schemaPath:"#/properties/consensus/properties/data_dir/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.data_dir.type,parentSchema:schema34.properties.consensus.properties.data_dir,data:data17}];
return false;
}
}
var valid1 = _errs42 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data18 = data0.peers;
const _errs44 = errors;
if(errors === _errs44){
if(Array.isArray(data18)){
if(data18.length > 1024){
validate86.errors = [{instancePath:instancePath+"/consensus/peers",schemaPath:"#/properties/consensus/properties/peers/maxItems",keyword:"maxItems",params:{limit: 1024},message:"must NOT have more than 1024 items",schema:1024,parentSchema:schema34.properties.consensus.properties.peers,data:data18}];
return false;
}
else {
var valid4 = true;
const len0 = data18.length;
for(let i0=0; i0<len0; i0++){
let data19 = data18[i0];
const _errs46 = errors;
if(errors === _errs46){
if(data19 && typeof data19 == "object" && !Array.isArray(data19)){
if(data19.weight === undefined){
data19.weight = 1;
}
const _errs48 = errors;
for(const key3 in data19){
if(!((((key3 === "address") || (key3 === "id")) || (key3 === "weight")) || (key3 === "public_key"))){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0,schemaPath:"#/properties/consensus/properties/peers/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.peers.items,data:data19}];
return false;
break;
}
}
if(_errs48 === errors){
if(data19.address !== undefined){
let data20 = data19.address;
const _errs49 = errors;
if(errors === _errs49){
if(typeof data20 === "string"){
if(!pattern46.test(data20)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/address",schemaPath:"#/properties/consensus/properties/peers/items/properties/address/pattern",keyword:"pattern",params:{pattern: "^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$"},message:"must match pattern \""+"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$"+"\"",schema:"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$",parentSchema:schema34.properties.consensus.properties.peers.items.properties.address,data:data20}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/address",schemaPath:"#/properties/consensus/properties/peers/items/properties/address/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.peers.items.properties.address.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.address,data:data20}];
return false;
}
}
var valid5 = _errs49 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data19.id !== undefined){
let data21 = data19.id;
const _errs51 = errors;
if(errors === _errs51){
if(typeof data21 === "string"){
if(!pattern44.test(data21)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/id",schemaPath:"#/properties/consensus/properties/peers/items/properties/id/pattern",keyword:"pattern",params:{pattern: "^[a-z0-9._-]{1,64}$"},message:"must match pattern \""+"^[a-z0-9._-]{1,64}$"+"\"",schema:"^[a-z0-9._-]{1,64}$",parentSchema:schema34.properties.consensus.properties.peers.items.properties.id,data:data21}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/id",schemaPath:"#/properties/consensus/properties/peers/items/properties/id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.peers.items.properties.id.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.id,data:data21}];
return false;
}
}
var valid5 = _errs51 === errors;
}
else {
var valid5 = true;
}
if(valid5){
let data22 = data19.weight;
const _errs53 = errors;
if(!(((typeof data22 == "number") && (!(data22 % 1) && !isNaN(data22))) && (isFinite(data22)))){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/weight",schemaPath:"#/properties/consensus/properties/peers/items/properties/weight/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.peers.items.properties.weight.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.weight,data:data22}];
return false;
}
if(errors === _errs53){
if((typeof data22 == "number") && (isFinite(data22))){
if(data22 > 4294967296 || isNaN(data22)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/weight",schemaPath:"#/properties/consensus/properties/peers/items/properties/weight/maximum",keyword:"maximum",params:{comparison: "<=", limit: 4294967296},message:"must be <= 4294967296",schema:4294967296,parentSchema:schema34.properties.consensus.properties.peers.items.properties.weight,data:data22}];
return false;
}
else {
if(data22 < 1 || isNaN(data22)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/weight",schemaPath:"#/properties/consensus/properties/peers/items/properties/weight/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.peers.items.properties.weight,data:data22}];
return false;
}
}
}
}
var valid5 = _errs53 === errors;
if(valid5){
if(data19.public_key !== undefined){
let data23 = data19.public_key;
const _errs55 = errors;
if(errors === _errs55){
if(typeof data23 === "string"){
if(!pattern56.test(data23)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/public_key",schemaPath:"#/properties/consensus/properties/peers/items/properties/public_key/pattern",keyword:"pattern",params:{pattern: "^[0-9a-f]{64}$"},message:"must match pattern \""+"^[0-9a-f]{64}$"+"\"",schema:"^[0-9a-f]{64}$",parentSchema:schema34.properties.consensus.properties.peers.items.properties.public_key,data:data23}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/public_key",schemaPath:"#/properties/consensus/properties/peers/items/properties/public_key/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.peers.items.properties.public_key.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.public_key,data:data23}];
return false;
}
}
var valid5 = _errs55 === errors;
}
else {
var valid5 = true;
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0,schemaPath:"#/properties/consensus/properties/peers/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.peers.items.type,parentSchema:schema34.properties.consensus.properties.peers.items,data:data19}];
return false;
}
}
var valid4 = _errs46 === errors;
if(!valid4){
break;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers",schemaPath:"#/properties/consensus/properties/peers/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema34.properties.consensus.properties.peers.type,parentSchema:schema34.properties.consensus.properties.peers,data:data18}];
return false;
}
}
var valid1 = _errs44 === errors;
if(valid1){
if(data0.personal_data !== undefined){
let data24 = data0.personal_data;
const _errs57 = errors;
if(errors === _errs57){
if(data24 && typeof data24 == "object" && !Array.isArray(data24)){
const _errs59 = errors;
for(const key4 in data24){
if(!((key4 === "enabled") || (key4 === "key_dir"))){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data",schemaPath:"#/properties/consensus/properties/personal_data/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key4},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.personal_data,data:data24}];
return false;
break;
}
}
if(_errs59 === errors){
if(data24.enabled !== undefined){
let data25 = data24.enabled;
const _errs60 = errors;
if(typeof data25 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/enabled",schemaPath:"#/properties/consensus/properties/personal_data/properties/enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.personal_data.properties.enabled.type,parentSchema:schema34.properties.consensus.properties.personal_data.properties.enabled,data:data25}];
return false;
}
var valid6 = _errs60 === errors;
}
else {
var valid6 = true;
}
if(valid6){
if(data24.key_dir !== undefined){
let data26 = data24.key_dir;
const _errs62 = errors;
if(errors === _errs62){
if(typeof data26 === "string"){
if(data26.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/key_dir",schemaPath:"#/properties/consensus/properties/personal_data/properties/key_dir/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.personal_data.properties.key_dir,data:data26}];
return false;
}
else {
if(data26.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/key_dir",schemaPath:"#/properties/consensus/properties/personal_data/properties/key_dir/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.personal_data.properties.key_dir,data:data26}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/key_dir",schemaPath:"#/properties/consensus/properties/personal_data/properties/key_dir/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.personal_data.properties.key_dir.type,parentSchema:schema34.properties.consensus.properties.personal_data.properties.key_dir,data:data26}];
return false;
}
}
var valid6 = _errs62 === errors;
}
else {
var valid6 = true;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data",schemaPath:"#/properties/consensus/properties/personal_data/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.personal_data.type,parentSchema:schema34.properties.consensus.properties.personal_data,data:data24}];
return false;
}
}
var valid1 = _errs57 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.multi_signatures !== undefined){
let data27 = data0.multi_signatures;
const _errs64 = errors;
if(errors === _errs64){
if(data27 && typeof data27 == "object" && !Array.isArray(data27)){
let missing2;
if(((data27.key_file === undefined) && (missing2 = "key_file")) || ((data27.members_file === undefined) && (missing2 = "members_file"))){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures",schemaPath:"#/properties/consensus/properties/multi_signatures/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema34.properties.consensus.properties.multi_signatures.required,parentSchema:schema34.properties.consensus.properties.multi_signatures,data:data27}];
return false;
}
else {
const _errs66 = errors;
for(const key5 in data27){
if(!((key5 === "key_file") || (key5 === "members_file"))){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures",schemaPath:"#/properties/consensus/properties/multi_signatures/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key5},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.multi_signatures,data:data27}];
return false;
break;
}
}
if(_errs66 === errors){
if(data27.key_file !== undefined){
let data28 = data27.key_file;
const _errs67 = errors;
if(errors === _errs67){
if(typeof data28 === "string"){
if(data28.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/key_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.key_file,data:data28}];
return false;
}
else {
if(data28.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/key_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.key_file,data:data28}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/key_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.multi_signatures.properties.key_file.type,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.key_file,data:data28}];
return false;
}
}
var valid7 = _errs67 === errors;
}
else {
var valid7 = true;
}
if(valid7){
if(data27.members_file !== undefined){
let data29 = data27.members_file;
const _errs69 = errors;
if(errors === _errs69){
if(typeof data29 === "string"){
if(data29.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/members_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/members_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.members_file,data:data29}];
return false;
}
else {
if(data29.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/members_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/members_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.members_file,data:data29}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/members_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/members_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.multi_signatures.properties.members_file.type,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.members_file,data:data29}];
return false;
}
}
var valid7 = _errs69 === errors;
}
else {
var valid7 = true;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures",schemaPath:"#/properties/consensus/properties/multi_signatures/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.multi_signatures.type,parentSchema:schema34.properties.consensus.properties.multi_signatures,data:data27}];
return false;
}
}
var valid1 = _errs64 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.discovery !== undefined){
let data30 = data0.discovery;
const _errs71 = errors;
if(errors === _errs71){
if(typeof data30 === "string"){
if(!pattern57.test(data30)){
validate86.errors = [{instancePath:instancePath+"/consensus/discovery",schemaPath:"#/properties/consensus/properties/discovery/pattern",keyword:"pattern",params:{pattern: "^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$"},message:"must match pattern \""+"^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$"+"\"",schema:"^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$",parentSchema:schema34.properties.consensus.properties.discovery,data:data30}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/discovery",schemaPath:"#/properties/consensus/properties/discovery/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.discovery.type,parentSchema:schema34.properties.consensus.properties.discovery,data:data30}];
return false;
}
}
var valid1 = _errs71 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data31 = data0.log_level;
const _errs73 = errors;
if(!((((data31 === "debug") || (data31 === "info")) || (data31 === "warn")) || (data31 === "error"))){
validate86.errors = [{instancePath:instancePath+"/consensus/log_level",schemaPath:"#/properties/consensus/properties/log_level/enum",keyword:"enum",params:{allowedValues: schema34.properties.consensus.properties.log_level.enum},message:"must be equal to one of the allowed values",schema:schema34.properties.consensus.properties.log_level.enum,parentSchema:schema34.properties.consensus.properties.log_level,data:data31}];
return false;
}
var valid1 = _errs73 === errors;
if(valid1){
if(data0.traces_endpoint !== undefined){
let data32 = data0.traces_endpoint;
const _errs74 = errors;
if(errors === _errs74){
if(typeof data32 === "string"){
if(!pattern58.test(data32)){
validate86.errors = [{instancePath:instancePath+"/consensus/traces_endpoint",schemaPath:"#/properties/consensus/properties/traces_endpoint/pattern",keyword:"pattern",params:{pattern: "^https?://[^\\s]{1,2000}$"},message:"must match pattern \""+"^https?://[^\\s]{1,2000}$"+"\"",schema:"^https?://[^\\s]{1,2000}$",parentSchema:schema34.properties.consensus.properties.traces_endpoint,data:data32}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/traces_endpoint",schemaPath:"#/properties/consensus/properties/traces_endpoint/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.traces_endpoint.type,parentSchema:schema34.properties.consensus.properties.traces_endpoint,data:data32}];
return false;
}
}
var valid1 = _errs74 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data33 = data0.record;
const _errs76 = errors;
if(typeof data33 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/record",schemaPath:"#/properties/consensus/properties/record/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.record.type,parentSchema:schema34.properties.consensus.properties.record,data:data33}];
return false;
}
var valid1 = _errs76 === errors;
if(valid1){
let data34 = data0.join;
const _errs78 = errors;
if(typeof data34 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/join",schemaPath:"#/properties/consensus/properties/join/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.join.type,parentSchema:schema34.properties.consensus.properties.join,data:data34}];
return false;
}
var valid1 = _errs78 === errors;
if(valid1){
if(data0.rejoin !== undefined){
let data35 = data0.rejoin;
const _errs80 = errors;
if(typeof data35 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/rejoin",schemaPath:"#/properties/consensus/properties/rejoin/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.rejoin.type,parentSchema:schema34.properties.consensus.properties.rejoin,data:data35}];
return false;
}
var valid1 = _errs80 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.refound !== undefined){
let data36 = data0.refound;
const _errs82 = errors;
if(typeof data36 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/refound",schemaPath:"#/properties/consensus/properties/refound/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.refound.type,parentSchema:schema34.properties.consensus.properties.refound,data:data36}];
return false;
}
var valid1 = _errs82 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.cluster_file !== undefined){
let data37 = data0.cluster_file;
const _errs84 = errors;
if(errors === _errs84){
if(typeof data37 === "string"){
if(data37.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/cluster_file",schemaPath:"#/properties/consensus/properties/cluster_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.cluster_file,data:data37}];
return false;
}
else {
if(data37.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/cluster_file",schemaPath:"#/properties/consensus/properties/cluster_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.cluster_file,data:data37}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/cluster_file",schemaPath:"#/properties/consensus/properties/cluster_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.cluster_file.type,parentSchema:schema34.properties.consensus.properties.cluster_file,data:data37}];
return false;
}
}
var valid1 = _errs84 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.feature_version !== undefined){
let data38 = data0.feature_version;
const _errs86 = errors;
if(!(((typeof data38 == "number") && (!(data38 % 1) && !isNaN(data38))) && (isFinite(data38)))){
validate86.errors = [{instancePath:instancePath+"/consensus/feature_version",schemaPath:"#/properties/consensus/properties/feature_version/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.feature_version.type,parentSchema:schema34.properties.consensus.properties.feature_version,data:data38}];
return false;
}
if(errors === _errs86){
if((typeof data38 == "number") && (isFinite(data38))){
if(data38 > 5 || isNaN(data38)){
validate86.errors = [{instancePath:instancePath+"/consensus/feature_version",schemaPath:"#/properties/consensus/properties/feature_version/maximum",keyword:"maximum",params:{comparison: "<=", limit: 5},message:"must be <= 5",schema:5,parentSchema:schema34.properties.consensus.properties.feature_version,data:data38}];
return false;
}
else {
if(data38 < 1 || isNaN(data38)){
validate86.errors = [{instancePath:instancePath+"/consensus/feature_version",schemaPath:"#/properties/consensus/properties/feature_version/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.feature_version,data:data38}];
return false;
}
}
}
}
var valid1 = _errs86 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.governance !== undefined){
let data39 = data0.governance;
const _errs88 = errors;
if(errors === _errs88){
if(data39 && typeof data39 == "object" && !Array.isArray(data39)){
const _errs90 = errors;
for(const key6 in data39){
if(!((((key6 === "enabled") || (key6 === "minimum_stake")) || (key6 === "slash_percent")) || (key6 === "epoch_seconds"))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance",schemaPath:"#/properties/consensus/properties/governance/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key6},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.governance,data:data39}];
return false;
break;
}
}
if(_errs90 === errors){
if(data39.enabled !== undefined){
let data40 = data39.enabled;
const _errs91 = errors;
if(typeof data40 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/enabled",schemaPath:"#/properties/consensus/properties/governance/properties/enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.governance.properties.enabled.type,parentSchema:schema34.properties.consensus.properties.governance.properties.enabled,data:data40}];
return false;
}
var valid8 = _errs91 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data39.minimum_stake !== undefined){
let data41 = data39.minimum_stake;
const _errs93 = errors;
if(!(((typeof data41 == "number") && (!(data41 % 1) && !isNaN(data41))) && (isFinite(data41)))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/minimum_stake",schemaPath:"#/properties/consensus/properties/governance/properties/minimum_stake/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.governance.properties.minimum_stake.type,parentSchema:schema34.properties.consensus.properties.governance.properties.minimum_stake,data:data41}];
return false;
}
if(errors === _errs93){
if((typeof data41 == "number") && (isFinite(data41))){
if(data41 > 1000000000 || isNaN(data41)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/minimum_stake",schemaPath:"#/properties/consensus/properties/governance/properties/minimum_stake/maximum",keyword:"maximum",params:{comparison: "<=", limit: 1000000000},message:"must be <= 1000000000",schema:1000000000,parentSchema:schema34.properties.consensus.properties.governance.properties.minimum_stake,data:data41}];
return false;
}
else {
if(data41 < 1 || isNaN(data41)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/minimum_stake",schemaPath:"#/properties/consensus/properties/governance/properties/minimum_stake/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.governance.properties.minimum_stake,data:data41}];
return false;
}
}
}
}
var valid8 = _errs93 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data39.slash_percent !== undefined){
let data42 = data39.slash_percent;
const _errs95 = errors;
if(!(((typeof data42 == "number") && (!(data42 % 1) && !isNaN(data42))) && (isFinite(data42)))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/slash_percent",schemaPath:"#/properties/consensus/properties/governance/properties/slash_percent/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.governance.properties.slash_percent.type,parentSchema:schema34.properties.consensus.properties.governance.properties.slash_percent,data:data42}];
return false;
}
if(errors === _errs95){
if((typeof data42 == "number") && (isFinite(data42))){
if(data42 > 90 || isNaN(data42)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/slash_percent",schemaPath:"#/properties/consensus/properties/governance/properties/slash_percent/maximum",keyword:"maximum",params:{comparison: "<=", limit: 90},message:"must be <= 90",schema:90,parentSchema:schema34.properties.consensus.properties.governance.properties.slash_percent,data:data42}];
return false;
}
else {
if(data42 < 1 || isNaN(data42)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/slash_percent",schemaPath:"#/properties/consensus/properties/governance/properties/slash_percent/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.governance.properties.slash_percent,data:data42}];
return false;
}
}
}
}
var valid8 = _errs95 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data39.epoch_seconds !== undefined){
let data43 = data39.epoch_seconds;
const _errs97 = errors;
if(!(((typeof data43 == "number") && (!(data43 % 1) && !isNaN(data43))) && (isFinite(data43)))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/epoch_seconds",schemaPath:"#/properties/consensus/properties/governance/properties/epoch_seconds/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.governance.properties.epoch_seconds.type,parentSchema:schema34.properties.consensus.properties.governance.properties.epoch_seconds,data:data43}];
return false;
}
if(errors === _errs97){
if((typeof data43 == "number") && (isFinite(data43))){
if(data43 > 604800 || isNaN(data43)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/epoch_seconds",schemaPath:"#/properties/consensus/properties/governance/properties/epoch_seconds/maximum",keyword:"maximum",params:{comparison: "<=", limit: 604800},message:"must be <= 604800",schema:604800,parentSchema:schema34.properties.consensus.properties.governance.properties.epoch_seconds,data:data43}];
return false;
}
else {
if(data43 < 5 || isNaN(data43)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/epoch_seconds",schemaPath:"#/properties/consensus/properties/governance/properties/epoch_seconds/minimum",keyword:"minimum",params:{comparison: ">=", limit: 5},message:"must be >= 5",schema:5,parentSchema:schema34.properties.consensus.properties.governance.properties.epoch_seconds,data:data43}];
return false;
}
}
}
}
var valid8 = _errs97 === errors;
}
else {
var valid8 = true;
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/governance",schemaPath:"#/properties/consensus/properties/governance/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.governance.type,parentSchema:schema34.properties.consensus.properties.governance,data:data39}];
return false;
}
}
var valid1 = _errs88 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.state !== undefined){
let data44 = data0.state;
const _errs99 = errors;
if(errors === _errs99){
if(data44 && typeof data44 == "object" && !Array.isArray(data44)){
const _errs101 = errors;
for(const key7 in data44){
if(!((((key7 === "quota") || (key7 === "history")) || (key7 === "request_size")) || (key7 === "txn_operations"))){
validate86.errors = [{instancePath:instancePath+"/consensus/state",schemaPath:"#/properties/consensus/properties/state/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key7},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.state,data:data44}];
return false;
break;
}
}
if(_errs101 === errors){
if(data44.quota !== undefined){
let data45 = data44.quota;
const _errs102 = errors;
const _errs103 = errors;
let valid10 = false;
const _errs104 = errors;
if(errors === _errs104){
if(typeof data45 === "string"){
if(data45.length > 32){
const err4 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf/0/maxLength",keyword:"maxLength",params:{limit: 32},message:"must NOT have more than 32 characters",schema:32,parentSchema:schema34.properties.consensus.properties.state.properties.quota.anyOf[0],data:data45};
if(vErrors === null){
vErrors = [err4];
}
else {
vErrors.push(err4);
}
errors++;
}
}
else {
const err5 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf/0/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.state.properties.quota.anyOf[0].type,parentSchema:schema34.properties.consensus.properties.state.properties.quota.anyOf[0],data:data45};
if(vErrors === null){
vErrors = [err5];
}
else {
vErrors.push(err5);
}
errors++;
}
}
var _valid1 = _errs104 === errors;
valid10 = valid10 || _valid1;
const _errs106 = errors;
if(!(((typeof data45 == "number") && (!(data45 % 1) && !isNaN(data45))) && (isFinite(data45)))){
const err6 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf/1/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.quota.anyOf[1].type,parentSchema:schema34.properties.consensus.properties.state.properties.quota.anyOf[1],data:data45};
if(vErrors === null){
vErrors = [err6];
}
else {
vErrors.push(err6);
}
errors++;
}
var _valid1 = _errs106 === errors;
valid10 = valid10 || _valid1;
if(!valid10){
const err7 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf",keyword:"anyOf",params:{},message:"must match a schema in anyOf",schema:schema34.properties.consensus.properties.state.properties.quota.anyOf,parentSchema:schema34.properties.consensus.properties.state.properties.quota,data:data45};
if(vErrors === null){
vErrors = [err7];
}
else {
vErrors.push(err7);
}
errors++;
validate86.errors = vErrors;
return false;
}
else {
errors = _errs103;
if(vErrors !== null){
if(_errs103){
vErrors.length = _errs103;
}
else {
vErrors = null;
}
}
}
var valid9 = _errs102 === errors;
}
else {
var valid9 = true;
}
if(valid9){
if(data44.history !== undefined){
let data46 = data44.history;
const _errs108 = errors;
if(!(((typeof data46 == "number") && (!(data46 % 1) && !isNaN(data46))) && (isFinite(data46)))){
validate86.errors = [{instancePath:instancePath+"/consensus/state/history",schemaPath:"#/properties/consensus/properties/state/properties/history/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.history.type,parentSchema:schema34.properties.consensus.properties.state.properties.history,data:data46}];
return false;
}
if(errors === _errs108){
if((typeof data46 == "number") && (isFinite(data46))){
if(data46 > 10000000 || isNaN(data46)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/history",schemaPath:"#/properties/consensus/properties/state/properties/history/maximum",keyword:"maximum",params:{comparison: "<=", limit: 10000000},message:"must be <= 10000000",schema:10000000,parentSchema:schema34.properties.consensus.properties.state.properties.history,data:data46}];
return false;
}
else {
if(data46 < 1 || isNaN(data46)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/history",schemaPath:"#/properties/consensus/properties/state/properties/history/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.state.properties.history,data:data46}];
return false;
}
}
}
}
var valid9 = _errs108 === errors;
}
else {
var valid9 = true;
}
if(valid9){
if(data44.request_size !== undefined){
let data47 = data44.request_size;
const _errs110 = errors;
const _errs111 = errors;
let valid11 = false;
const _errs112 = errors;
if(errors === _errs112){
if(typeof data47 === "string"){
if(data47.length > 32){
const err8 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf/0/maxLength",keyword:"maxLength",params:{limit: 32},message:"must NOT have more than 32 characters",schema:32,parentSchema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[0],data:data47};
if(vErrors === null){
vErrors = [err8];
}
else {
vErrors.push(err8);
}
errors++;
}
}
else {
const err9 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf/0/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[0].type,parentSchema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[0],data:data47};
if(vErrors === null){
vErrors = [err9];
}
else {
vErrors.push(err9);
}
errors++;
}
}
var _valid2 = _errs112 === errors;
valid11 = valid11 || _valid2;
const _errs114 = errors;
if(!(((typeof data47 == "number") && (!(data47 % 1) && !isNaN(data47))) && (isFinite(data47)))){
const err10 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf/1/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[1].type,parentSchema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[1],data:data47};
if(vErrors === null){
vErrors = [err10];
}
else {
vErrors.push(err10);
}
errors++;
}
var _valid2 = _errs114 === errors;
valid11 = valid11 || _valid2;
if(!valid11){
const err11 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf",keyword:"anyOf",params:{},message:"must match a schema in anyOf",schema:schema34.properties.consensus.properties.state.properties.request_size.anyOf,parentSchema:schema34.properties.consensus.properties.state.properties.request_size,data:data47};
if(vErrors === null){
vErrors = [err11];
}
else {
vErrors.push(err11);
}
errors++;
validate86.errors = vErrors;
return false;
}
else {
errors = _errs111;
if(vErrors !== null){
if(_errs111){
vErrors.length = _errs111;
}
else {
vErrors = null;
}
}
}
var valid9 = _errs110 === errors;
}
else {
var valid9 = true;
}
if(valid9){
if(data44.txn_operations !== undefined){
let data48 = data44.txn_operations;
const _errs116 = errors;
if(!(((typeof data48 == "number") && (!(data48 % 1) && !isNaN(data48))) && (isFinite(data48)))){
validate86.errors = [{instancePath:instancePath+"/consensus/state/txn_operations",schemaPath:"#/properties/consensus/properties/state/properties/txn_operations/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.txn_operations.type,parentSchema:schema34.properties.consensus.properties.state.properties.txn_operations,data:data48}];
return false;
}
if(errors === _errs116){
if((typeof data48 == "number") && (isFinite(data48))){
if(data48 > 32768 || isNaN(data48)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/txn_operations",schemaPath:"#/properties/consensus/properties/state/properties/txn_operations/maximum",keyword:"maximum",params:{comparison: "<=", limit: 32768},message:"must be <= 32768",schema:32768,parentSchema:schema34.properties.consensus.properties.state.properties.txn_operations,data:data48}];
return false;
}
else {
if(data48 < 128 || isNaN(data48)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/txn_operations",schemaPath:"#/properties/consensus/properties/state/properties/txn_operations/minimum",keyword:"minimum",params:{comparison: ">=", limit: 128},message:"must be >= 128",schema:128,parentSchema:schema34.properties.consensus.properties.state.properties.txn_operations,data:data48}];
return false;
}
}
}
}
var valid9 = _errs116 === errors;
}
else {
var valid9 = true;
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/state",schemaPath:"#/properties/consensus/properties/state/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.state.type,parentSchema:schema34.properties.consensus.properties.state,data:data44}];
return false;
}
}
var valid1 = _errs99 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data49 = data0.protocol;
const _errs118 = errors;
if(errors === _errs118){
if(data49 && typeof data49 == "object" && !Array.isArray(data49)){
if(data49.timeout === undefined){
data49.timeout = "5s";
}
if(data49.retries === undefined){
data49.retries = 3;
}
if(data49.config === undefined){
data49.config = {};
}
const _errs120 = errors;
for(const key8 in data49){
if(!((((key8 === "type") || (key8 === "timeout")) || (key8 === "retries")) || (key8 === "config"))){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol",schemaPath:"#/properties/consensus/properties/protocol/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key8},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.protocol,data:data49}];
return false;
break;
}
}
if(_errs120 === errors){
if(data49.type !== undefined){
let data50 = data49.type;
const _errs121 = errors;
if(errors === _errs121){
if(typeof data50 === "string"){
if(!pattern10.test(data50)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/type",schemaPath:"#/properties/consensus/properties/protocol/properties/type/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema34.properties.consensus.properties.protocol.properties.type,data:data50}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/type",schemaPath:"#/properties/consensus/properties/protocol/properties/type/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.protocol.properties.type.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.type,data:data50}];
return false;
}
}
var valid12 = _errs121 === errors;
}
else {
var valid12 = true;
}
if(valid12){
let data51 = data49.timeout;
const _errs123 = errors;
if(errors === _errs123){
if(typeof data51 === "string"){
if(!pattern51.test(data51)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/timeout",schemaPath:"#/properties/consensus/properties/protocol/properties/timeout/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema34.properties.consensus.properties.protocol.properties.timeout,data:data51}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/timeout",schemaPath:"#/properties/consensus/properties/protocol/properties/timeout/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.protocol.properties.timeout.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.timeout,data:data51}];
return false;
}
}
var valid12 = _errs123 === errors;
if(valid12){
let data52 = data49.retries;
const _errs125 = errors;
if(!(((typeof data52 == "number") && (!(data52 % 1) && !isNaN(data52))) && (isFinite(data52)))){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/retries",schemaPath:"#/properties/consensus/properties/protocol/properties/retries/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.protocol.properties.retries.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.retries,data:data52}];
return false;
}
if(errors === _errs125){
if((typeof data52 == "number") && (isFinite(data52))){
if(data52 > 100 || isNaN(data52)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/retries",schemaPath:"#/properties/consensus/properties/protocol/properties/retries/maximum",keyword:"maximum",params:{comparison: "<=", limit: 100},message:"must be <= 100",schema:100,parentSchema:schema34.properties.consensus.properties.protocol.properties.retries,data:data52}];
return false;
}
else {
if(data52 < 0 || isNaN(data52)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/retries",schemaPath:"#/properties/consensus/properties/protocol/properties/retries/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema34.properties.consensus.properties.protocol.properties.retries,data:data52}];
return false;
}
}
}
}
var valid12 = _errs125 === errors;
if(valid12){
let data53 = data49.config;
const _errs127 = errors;
if(errors === _errs127){
if(data53 && typeof data53 == "object" && !Array.isArray(data53)){
if(Object.keys(data53).length > 64){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/maxProperties",keyword:"maxProperties",params:{limit: 64},message:"must NOT have more than 64 properties",schema:64,parentSchema:schema34.properties.consensus.properties.protocol.properties.config,data:data53}];
return false;
}
else {
for(const key9 in data53){
const _errs129 = errors;
if(typeof key9 === "string"){
if(!pattern61.test(key9)){
const err12 = {instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][A-Za-z0-9_]{0,63}$"},message:"must match pattern \""+"^[a-z][A-Za-z0-9_]{0,63}$"+"\"",schema:"^[a-z][A-Za-z0-9_]{0,63}$",parentSchema:schema34.properties.consensus.properties.protocol.properties.config.propertyNames,data:key9,propertyName:key9};
if(vErrors === null){
vErrors = [err12];
}
else {
vErrors.push(err12);
}
errors++;
}
}
var valid13 = _errs129 === errors;
if(!valid13){
const err13 = {instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/propertyNames",keyword:"propertyNames",params:{propertyName: key9},message:"property name must be valid",schema:schema34.properties.consensus.properties.protocol.properties.config.propertyNames,parentSchema:schema34.properties.consensus.properties.protocol.properties.config,data:data53};
if(vErrors === null){
vErrors = [err13];
}
else {
vErrors.push(err13);
}
errors++;
validate86.errors = vErrors;
return false;
break;
}
}
if(valid13){
for(const key10 in data53){
let data54 = data53[key10];
const _errs131 = errors;
if(((typeof data54 !== "string") && (!((typeof data54 == "number") && (isFinite(data54))))) && (typeof data54 !== "boolean")){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/config/" + key10.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/consensus/properties/protocol/properties/config/additionalProperties/type",keyword:"type",params:{type: schema34.properties.consensus.properties.protocol.properties.config.additionalProperties.type},message:"must be string,number,boolean",schema:schema34.properties.consensus.properties.protocol.properties.config.additionalProperties.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.config.additionalProperties,data:data54}];
return false;
}
var valid14 = _errs131 === errors;
if(!valid14){
break;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.protocol.properties.config.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.config,data:data53}];
return false;
}
}
var valid12 = _errs127 === errors;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol",schemaPath:"#/properties/consensus/properties/protocol/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.protocol.type,parentSchema:schema34.properties.consensus.properties.protocol,data:data49}];
return false;
}
}
var valid1 = _errs118 === errors;
if(valid1){
if(data0.audit !== undefined){
let data55 = data0.audit;
const _errs133 = errors;
if(errors === _errs133){
if(data55 && typeof data55 == "object" && !Array.isArray(data55)){
const _errs135 = errors;
for(const key11 in data55){
if(!(((((((key11 === "retention_days") || (key11 === "when_full")) || (key11 === "checkpoint_key_file")) || (key11 === "checkpoint_dir")) || (key11 === "checkpoint_interval")) || (key11 === "record_reads")) || (key11 === "record_writes"))){
validate86.errors = [{instancePath:instancePath+"/consensus/audit",schemaPath:"#/properties/consensus/properties/audit/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key11},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.audit,data:data55}];
return false;
break;
}
}
if(_errs135 === errors){
if(data55.retention_days !== undefined){
let data56 = data55.retention_days;
const _errs136 = errors;
if(!(((typeof data56 == "number") && (!(data56 % 1) && !isNaN(data56))) && (isFinite(data56)))){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/retention_days",schemaPath:"#/properties/consensus/properties/audit/properties/retention_days/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.audit.properties.retention_days.type,parentSchema:schema34.properties.consensus.properties.audit.properties.retention_days,data:data56}];
return false;
}
if(errors === _errs136){
if((typeof data56 == "number") && (isFinite(data56))){
if(data56 > 36500 || isNaN(data56)){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/retention_days",schemaPath:"#/properties/consensus/properties/audit/properties/retention_days/maximum",keyword:"maximum",params:{comparison: "<=", limit: 36500},message:"must be <= 36500",schema:36500,parentSchema:schema34.properties.consensus.properties.audit.properties.retention_days,data:data56}];
return false;
}
else {
if(data56 < 1 || isNaN(data56)){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/retention_days",schemaPath:"#/properties/consensus/properties/audit/properties/retention_days/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.audit.properties.retention_days,data:data56}];
return false;
}
}
}
}
var valid15 = _errs136 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data55.when_full !== undefined){
let data57 = data55.when_full;
const _errs138 = errors;
if(!(((data57 === "continue") || (data57 === "refuse-writes")) || (data57 === "refuse-all"))){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/when_full",schemaPath:"#/properties/consensus/properties/audit/properties/when_full/enum",keyword:"enum",params:{allowedValues: schema34.properties.consensus.properties.audit.properties.when_full.enum},message:"must be equal to one of the allowed values",schema:schema34.properties.consensus.properties.audit.properties.when_full.enum,parentSchema:schema34.properties.consensus.properties.audit.properties.when_full,data:data57}];
return false;
}
var valid15 = _errs138 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data55.checkpoint_key_file !== undefined){
let data58 = data55.checkpoint_key_file;
const _errs139 = errors;
if(errors === _errs139){
if(typeof data58 === "string"){
if(data58.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_key_file",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file,data:data58}];
return false;
}
else {
if(data58.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_key_file",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file,data:data58}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_key_file",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file.type,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file,data:data58}];
return false;
}
}
var valid15 = _errs139 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data55.checkpoint_dir !== undefined){
let data59 = data55.checkpoint_dir;
const _errs141 = errors;
if(errors === _errs141){
if(typeof data59 === "string"){
if(data59.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_dir",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_dir/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir,data:data59}];
return false;
}
else {
if(data59.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_dir",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_dir/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir,data:data59}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_dir",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_dir/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir.type,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir,data:data59}];
return false;
}
}
var valid15 = _errs141 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data55.checkpoint_interval !== undefined){
let data60 = data55.checkpoint_interval;
const _errs143 = errors;
if(errors === _errs143){
if(typeof data60 === "string"){
if(!pattern51.test(data60)){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_interval",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_interval,data:data60}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_interval",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_interval/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.checkpoint_interval.type,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_interval,data:data60}];
return false;
}
}
var valid15 = _errs143 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data55.record_reads !== undefined){
let data61 = data55.record_reads;
const _errs145 = errors;
if(errors === _errs145){
if(Array.isArray(data61)){
if(data61.length > 32){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads",schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads,data:data61}];
return false;
}
else {
var valid16 = true;
const len1 = data61.length;
for(let i1=0; i1<len1; i1++){
let data62 = data61[i1];
const _errs147 = errors;
if(errors === _errs147){
if(typeof data62 === "string"){
if(data62.length > 256){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads/" + i1,schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/items/maxLength",keyword:"maxLength",params:{limit: 256},message:"must NOT have more than 256 characters",schema:256,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads.items,data:data62}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads/" + i1,schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.record_reads.items.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads.items,data:data62}];
return false;
}
}
var valid16 = _errs147 === errors;
if(!valid16){
break;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads",schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema34.properties.consensus.properties.audit.properties.record_reads.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads,data:data61}];
return false;
}
}
var valid15 = _errs145 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data55.record_writes !== undefined){
let data63 = data55.record_writes;
const _errs149 = errors;
if(errors === _errs149){
if(Array.isArray(data63)){
if(data63.length > 32){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes",schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes,data:data63}];
return false;
}
else {
var valid17 = true;
const len2 = data63.length;
for(let i2=0; i2<len2; i2++){
let data64 = data63[i2];
const _errs151 = errors;
if(errors === _errs151){
if(typeof data64 === "string"){
if(data64.length > 256){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes/" + i2,schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/items/maxLength",keyword:"maxLength",params:{limit: 256},message:"must NOT have more than 256 characters",schema:256,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes.items,data:data64}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes/" + i2,schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.record_writes.items.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes.items,data:data64}];
return false;
}
}
var valid17 = _errs151 === errors;
if(!valid17){
break;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes",schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema34.properties.consensus.properties.audit.properties.record_writes.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes,data:data63}];
return false;
}
}
var valid15 = _errs149 === errors;
}
else {
var valid15 = true;
}
}
}
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit",schemaPath:"#/properties/consensus/properties/audit/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.audit.type,parentSchema:schema34.properties.consensus.properties.audit,data:data55}];
return false;
}
}
var valid1 = _errs133 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data65 = data0.security;
const _errs153 = errors;
if(errors === _errs153){
if(data65 && typeof data65 == "object" && !Array.isArray(data65)){
if(data65.tls_enabled === undefined){
data65.tls_enabled = true;
}
const _errs155 = errors;
for(const key12 in data65){
if(!(func1.call(schema34.properties.consensus.properties.security.properties, key12))){
validate86.errors = [{instancePath:instancePath+"/consensus/security",schemaPath:"#/properties/consensus/properties/security/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key12},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.security,data:data65}];
return false;
break;
}
}
if(_errs155 === errors){
let data66 = data65.tls_enabled;
const _errs156 = errors;
if(typeof data66 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/security/tls_enabled",schemaPath:"#/properties/consensus/properties/security/properties/tls_enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.security.properties.tls_enabled.type,parentSchema:schema34.properties.consensus.properties.security.properties.tls_enabled,data:data66}];
return false;
}
var valid18 = _errs156 === errors;
if(valid18){
if(data65.cert_file !== undefined){
let data67 = data65.cert_file;
const _errs158 = errors;
if(errors === _errs158){
if(typeof data67 === "string"){
if(data67.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/cert_file",schemaPath:"#/properties/consensus/properties/security/properties/cert_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.cert_file,data:data67}];
return false;
}
else {
if(data67.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/cert_file",schemaPath:"#/properties/consensus/properties/security/properties/cert_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.cert_file,data:data67}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/cert_file",schemaPath:"#/properties/consensus/properties/security/properties/cert_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.cert_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.cert_file,data:data67}];
return false;
}
}
var valid18 = _errs158 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data65.key_file !== undefined){
let data68 = data65.key_file;
const _errs160 = errors;
if(errors === _errs160){
if(typeof data68 === "string"){
if(data68.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/key_file",schemaPath:"#/properties/consensus/properties/security/properties/key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.key_file,data:data68}];
return false;
}
else {
if(data68.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/key_file",schemaPath:"#/properties/consensus/properties/security/properties/key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.key_file,data:data68}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/key_file",schemaPath:"#/properties/consensus/properties/security/properties/key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.key_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.key_file,data:data68}];
return false;
}
}
var valid18 = _errs160 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data65.ca_file !== undefined){
let data69 = data65.ca_file;
const _errs162 = errors;
if(errors === _errs162){
if(typeof data69 === "string"){
if(data69.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/ca_file",schemaPath:"#/properties/consensus/properties/security/properties/ca_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.ca_file,data:data69}];
return false;
}
else {
if(data69.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/ca_file",schemaPath:"#/properties/consensus/properties/security/properties/ca_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.ca_file,data:data69}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/ca_file",schemaPath:"#/properties/consensus/properties/security/properties/ca_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.ca_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.ca_file,data:data69}];
return false;
}
}
var valid18 = _errs162 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data65.api_tokens_file !== undefined){
let data70 = data65.api_tokens_file;
const _errs164 = errors;
if(errors === _errs164){
if(typeof data70 === "string"){
if(data70.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/api_tokens_file",schemaPath:"#/properties/consensus/properties/security/properties/api_tokens_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.api_tokens_file,data:data70}];
return false;
}
else {
if(data70.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/api_tokens_file",schemaPath:"#/properties/consensus/properties/security/properties/api_tokens_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.api_tokens_file,data:data70}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/api_tokens_file",schemaPath:"#/properties/consensus/properties/security/properties/api_tokens_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.api_tokens_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.api_tokens_file,data:data70}];
return false;
}
}
var valid18 = _errs164 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data65.access_policy_file !== undefined){
let data71 = data65.access_policy_file;
const _errs166 = errors;
if(errors === _errs166){
if(typeof data71 === "string"){
if(data71.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/access_policy_file",schemaPath:"#/properties/consensus/properties/security/properties/access_policy_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.access_policy_file,data:data71}];
return false;
}
else {
if(data71.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/access_policy_file",schemaPath:"#/properties/consensus/properties/security/properties/access_policy_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.access_policy_file,data:data71}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/access_policy_file",schemaPath:"#/properties/consensus/properties/security/properties/access_policy_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.access_policy_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.access_policy_file,data:data71}];
return false;
}
}
var valid18 = _errs166 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data65.signing_key_file !== undefined){
let data72 = data65.signing_key_file;
const _errs168 = errors;
if(errors === _errs168){
if(typeof data72 === "string"){
if(data72.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/signing_key_file",schemaPath:"#/properties/consensus/properties/security/properties/signing_key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.signing_key_file,data:data72}];
return false;
}
else {
if(data72.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/signing_key_file",schemaPath:"#/properties/consensus/properties/security/properties/signing_key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.signing_key_file,data:data72}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/signing_key_file",schemaPath:"#/properties/consensus/properties/security/properties/signing_key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.signing_key_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.signing_key_file,data:data72}];
return false;
}
}
var valid18 = _errs168 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data65.explicit_policy !== undefined){
let data73 = data65.explicit_policy;
const _errs170 = errors;
if(typeof data73 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/security/explicit_policy",schemaPath:"#/properties/consensus/properties/security/properties/explicit_policy/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.security.properties.explicit_policy.type,parentSchema:schema34.properties.consensus.properties.security.properties.explicit_policy,data:data73}];
return false;
}
var valid18 = _errs170 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data65.recovery_admin !== undefined){
let data74 = data65.recovery_admin;
const _errs172 = errors;
if(errors === _errs172){
if(typeof data74 === "string"){
if(data74.length > 256){
validate86.errors = [{instancePath:instancePath+"/consensus/security/recovery_admin",schemaPath:"#/properties/consensus/properties/security/properties/recovery_admin/maxLength",keyword:"maxLength",params:{limit: 256},message:"must NOT have more than 256 characters",schema:256,parentSchema:schema34.properties.consensus.properties.security.properties.recovery_admin,data:data74}];
return false;
}
else {
if(data74.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/recovery_admin",schemaPath:"#/properties/consensus/properties/security/properties/recovery_admin/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.recovery_admin,data:data74}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/recovery_admin",schemaPath:"#/properties/consensus/properties/security/properties/recovery_admin/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.recovery_admin.type,parentSchema:schema34.properties.consensus.properties.security.properties.recovery_admin,data:data74}];
return false;
}
}
var valid18 = _errs172 === errors;
}
else {
var valid18 = true;
}
}
}
}
}
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security",schemaPath:"#/properties/consensus/properties/security/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.security.type,parentSchema:schema34.properties.consensus.properties.security,data:data65}];
return false;
}
}
var valid1 = _errs153 === errors;
if(valid1){
let data75 = data0.fault_tolerance;
const _errs174 = errors;
if(errors === _errs174){
if(data75 && typeof data75 == "object" && !Array.isArray(data75)){
if(data75.failure_detector === undefined){
data75.failure_detector = "phi_accrual";
}
if(data75.suspect_threshold === undefined){
data75.suspect_threshold = 8;
}
if(data75.heartbeat_interval === undefined){
data75.heartbeat_interval = "1s";
}
if(data75.max_clock_error === undefined){
data75.max_clock_error = "100ms";
}
const _errs176 = errors;
for(const key13 in data75){
if(!((((key13 === "failure_detector") || (key13 === "suspect_threshold")) || (key13 === "heartbeat_interval")) || (key13 === "max_clock_error"))){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance",schemaPath:"#/properties/consensus/properties/fault_tolerance/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key13},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.fault_tolerance,data:data75}];
return false;
break;
}
}
if(_errs176 === errors){
let data76 = data75.failure_detector;
const _errs177 = errors;
if("phi_accrual" !== data76){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/failure_detector",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/failure_detector/const",keyword:"const",params:{allowedValue: "phi_accrual"},message:"must be equal to constant",schema:"phi_accrual",parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.failure_detector,data:data76}];
return false;
}
var valid19 = _errs177 === errors;
if(valid19){
let data77 = data75.suspect_threshold;
const _errs178 = errors;
if(errors === _errs178){
if((typeof data77 == "number") && (isFinite(data77))){
if(data77 > 100 || isNaN(data77)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/suspect_threshold",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/suspect_threshold/maximum",keyword:"maximum",params:{comparison: "<=", limit: 100},message:"must be <= 100",schema:100,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold,data:data77}];
return false;
}
else {
if(data77 < 0.5 || isNaN(data77)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/suspect_threshold",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/suspect_threshold/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.5},message:"must be >= 0.5",schema:0.5,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold,data:data77}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/suspect_threshold",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/suspect_threshold/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold,data:data77}];
return false;
}
}
var valid19 = _errs178 === errors;
if(valid19){
let data78 = data75.heartbeat_interval;
const _errs180 = errors;
if(errors === _errs180){
if(typeof data78 === "string"){
if(!pattern51.test(data78)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/heartbeat_interval",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/heartbeat_interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.heartbeat_interval,data:data78}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/heartbeat_interval",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/heartbeat_interval/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.fault_tolerance.properties.heartbeat_interval.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.heartbeat_interval,data:data78}];
return false;
}
}
var valid19 = _errs180 === errors;
if(valid19){
let data79 = data75.max_clock_error;
const _errs182 = errors;
if(errors === _errs182){
if(typeof data79 === "string"){
if(!pattern51.test(data79)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/max_clock_error",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/max_clock_error/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.max_clock_error,data:data79}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/max_clock_error",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/max_clock_error/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.fault_tolerance.properties.max_clock_error.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.max_clock_error,data:data79}];
return false;
}
}
var valid19 = _errs182 === errors;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance",schemaPath:"#/properties/consensus/properties/fault_tolerance/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.fault_tolerance.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance,data:data75}];
return false;
}
}
var valid1 = _errs174 === errors;
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus",schemaPath:"#/properties/consensus/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.type,parentSchema:schema34.properties.consensus,data:data0}];
return false;
}
}
}
}
}
}
else {
validate86.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.type,parentSchema:schema34,data}];
return false;
}
}
validate86.errors = vErrors;
return errors === 0;
}
validate86.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};

return { 'node-configuration': validate86 };
})();
