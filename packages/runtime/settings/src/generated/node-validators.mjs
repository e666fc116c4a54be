// Generated from schemas/ by compile-validators.ts; do not edit.
/* oxlint-disable */
// oxfmt-ignore
export const NODE_VALIDATORS = (() => {

const schema34 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/node-configuration.schema.json","title":"node-configuration","description":"The configuration file of hypersync serve. Each key's description says when a change takes effect.","type":"object","required":["consensus"],"properties":{"consensus":{"type":"object","required":["node_id"],"properties":{"node_id":{"type":"string","pattern":"^[a-z0-9._-]{1,64}$","description":"1 to 64 characters of a-z 0-9 . _ -: the name of this node, which must match its certificate; never changes"},"cluster_name":{"type":"string","pattern":"^[A-Za-z0-9._-]{1,64}$","default":"hypersync","description":"1 to 64 characters of A-Z a-z 0-9 . _ -: the name that distinguishes this cluster from others; takes effect at a restart"},"bind_address":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$","default":"0.0.0.0:7000","description":"host:port on which this node listens for peers; takes effect at a restart"},"client_address":{"type":"string","pattern":"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$","description":"host:port on which this node serves gRPC clients, or off (default: loopback, at the port of bind_address + 100); takes effect at a restart"},"api_address":{"type":"string","pattern":"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$","description":"host:port on which this node serves the REST API and dashboard, or off (default: loopback, at the port of bind_address + 1000); takes effect at a restart"},"etcd_address":{"type":"string","pattern":"^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$","description":"host:port on which this node serves the etcd v3 API, or off (default: off); takes effect at a restart"},"etcd_advertised_address":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]{1,253}):[0-9]{1,5}$","description":"host:port at which etcd clients reach this node, for the member list (default: etcd_address, with this node's host name in place of a wildcard); takes effect at a restart"},"data_dir":{"type":"string","minLength":1,"maxLength":4096,"description":"the data directory, which no other node may share (default: nodes/NODE_ID in the installation); takes effect at a restart"},"peers":{"type":"array","maxItems":1024,"default":[],"description":"the other members; the list may include this node, so that all nodes can share it; used only at bootstrap, so change a running cluster with hypersync members","items":{"type":"object","properties":{"address":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$","description":"host:port at which this node reaches the member: its bind_address, or a NAT or proxy in front of it; optional with discovery"},"id":{"type":"string","pattern":"^[a-z0-9._-]{1,64}$","description":"1 to 64 characters of a-z 0-9 . _ -: the member's node_id (default: the first label of its host name; for an IP address or localhost, the name in its certificate)"},"weight":{"type":"integer","minimum":1,"maximum":4294967296,"default":1,"description":"the member's voting weight, for mechanisms with weighted voting"},"public_key":{"type":"string","pattern":"^[0-9a-f]{64}$","description":"64 hex digits: the member's Ed25519 public key, for mechanisms that sign messages"}},"additionalProperties":false,"description":"a member of the cluster"}},"personal_data":{"type":"object","properties":{"enabled":{"type":"boolean","description":"whether this node keeps data keys and serves personal data; set it on all members; takes effect at a restart"},"key_dir":{"type":"string","minLength":1,"maxLength":4096,"description":"the directory of the data keys, by default personal-data in the data directory; keep it out of file system backups; takes effect at a restart"}},"additionalProperties":false,"description":"personal data that can be erased from every copy"},"multi_signatures":{"type":"object","required":["key_file","members_file"],"properties":{"key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with this node's ML-DSA-87 key, from hypersync multisig keygen; takes effect at a restart"},"members_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the file with the ML-DSA-87 public key of every member; new lines are read without a restart, and another path takes effect at a restart"}},"additionalProperties":false,"description":"post-quantum certificates of epochs and checkpoints, on the QM tiers"},"discovery":{"type":"string","pattern":"^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$","description":"dns:name:port, srv:name or kubernetes:service (using the port named peers): a source that is polled for member addresses; it overrides the addresses in peers but never changes membership; takes effect at a restart"},"log_level":{"enum":["debug","info","warn","error"],"default":"info","description":"the minimum level of the log on stderr; takes effect at a restart"},"traces_endpoint":{"type":"string","pattern":"^https?://[^\\s]{1,2000}$","description":"the URL of an OpenTelemetry collector for request traces (OTLP over HTTP, such as http://127.0.0.1:4318/v1/traces); if unset, the OTEL_EXPORTER_OTLP variables apply; takes effect at a restart"},"record":{"type":"boolean","default":false,"description":"whether to record the latest 64 MiB of calls to the mechanism, for hypersync replay; takes effect at a restart"},"join":{"type":"boolean","default":false,"description":"whether this node joins a running cluster: instead of bootstrapping, it waits for hypersync members add; takes effect at a restart"},"feature_version":{"type":"integer","minimum":1,"maximum":3,"description":"the cluster feature version (default: the newest); it must match on all members; 1 lets nodes of release 0.1.0 take part, and 2 those of 0.2.0; used only at bootstrap, so raise it in a running cluster with hypersync feature-version"},"governance":{"type":"object","properties":{"enabled":{"type":"boolean","description":"whether voting weights come from stake, reputation and uptime (default: false); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"},"minimum_stake":{"type":"integer","minimum":1,"maximum":1000000000,"description":"the stake that every member must hold (default: 1000); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"},"slash_percent":{"type":"integer","minimum":1,"maximum":90,"description":"the percentage of its stake that a convicted member loses (default: 50); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"},"epoch_seconds":{"type":"integer","minimum":5,"maximum":604800,"description":"the number of seconds after which the weights are recomputed (default: 3600); it must match on all members; used only at bootstrap, so change a running cluster with hypersync governance enable"}},"additionalProperties":false,"description":"the governance settings, which need a Byzantine total-order mechanism and feature version 2"},"state":{"type":"object","properties":{"quota":{"anyOf":[{"type":"string","maxLength":32},{"type":"integer"}],"description":"a size from 64KiB to 8GiB (default: 2GiB): the limit on the keys and values under a total-order mechanism; it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"},"history":{"type":"integer","minimum":1,"maximum":10000000,"description":"the number of revisions that automatic compaction keeps (default: 100000); it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"},"request_size":{"anyOf":[{"type":"string","maxLength":32},{"type":"integer"}],"description":"a size from 1MiB to 10MiB (default: 1.5MiB): the limit on the keys and values of one request, which needs feature version 3; it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"},"txn_operations":{"type":"integer","minimum":128,"maximum":32768,"description":"the limit on the operations in a branch of a transaction (default: 128), which needs feature version 3; it must match on all members; used only at bootstrap, so change a running cluster with hypersync quota"}},"additionalProperties":false,"description":"the limits of the built-in store, which need feature version 2"},"protocol":{"type":"object","default":{},"properties":{"type":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"a mechanism ID, such as raft; if unset, the node waits for hypersync select if api_address is given, and otherwise uses the first installed of raft, paxos, quorum and vector-clock; used only at bootstrap, so change a running cluster with hypersync migrate"},"timeout":{"type":"string","pattern":"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$","default":"5s","description":"a duration such as 500ms, 5s or 1m: the timeout after which a proposal or read is retried; takes effect at a restart"},"retries":{"type":"integer","minimum":0,"maximum":100,"default":3,"description":"the number of retries before a request fails; a write is never applied twice; takes effect at a restart"},"config":{"type":"object","maxProperties":64,"default":{},"propertyNames":{"pattern":"^[a-z][A-Za-z0-9_]{0,63}$"},"additionalProperties":{"type":["string","number","boolean"]},"description":"overrides of the tier's defaults for the mechanism, which hypersync info lists, in camelCase or snake_case; used only at bootstrap, so change a running cluster with hypersync migrate"}},"additionalProperties":false,"description":"the consensus mechanism of the cluster"},"audit":{"description":"what the audit log records, its retention, signed checkpoints and full-disk policy","type":"object","properties":{"retention_days":{"type":"integer","minimum":1,"maximum":36500,"description":"a number of days from 1 to 36500, after which audit files are removed unless a legal hold is in force; by default they are kept; takes effect at a restart"},"when_full":{"enum":["continue","refuse-writes","refuse-all"],"description":"continue (the default), refuse-writes or refuse-all: what the node does with requests while its audit log cannot be written; takes effect at a restart"},"checkpoint_key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with the Ed25519 key that signs checkpoints of the audit log; takes effect at a restart"},"checkpoint_dir":{"type":"string","minLength":1,"maxLength":4096,"description":"the directory for signed checkpoints, preferably on another host; takes effect at a restart"},"checkpoint_interval":{"type":"string","pattern":"^[1-9][0-9]{0,5}(s|m|h)$","description":"a duration such as 30s, 10m (the default) or 1h: the interval between checkpoints; takes effect at a restart"},"record_reads":{"type":"array","maxItems":32,"items":{"type":"string","maxLength":256},"description":"a list of up to 32 key prefixes under which reads are recorded with their client; takes effect at a restart"},"record_writes":{"type":"array","maxItems":32,"items":{"type":"string","maxLength":256},"description":"a list of up to 32 key prefixes under which writes are recorded with their client; takes effect at a restart"}},"additionalProperties":false},"security":{"type":"object","default":{},"properties":{"tls_enabled":{"type":"boolean","default":true,"description":"whether members authenticate each other with mutual TLS; false is allowed only for loopback addresses; takes effect at a restart"},"cert_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with this node's certificate; reloaded on SIGHUP"},"key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with the certificate's private key; reloaded on SIGHUP"},"ca_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with the CA certificates that peers are verified against; reloaded on SIGHUP"},"api_tokens_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the file of tokens for the REST API and gRPC clients; each line has a role (read, write or admin), a name and the token's SHA-256; required if the API is reachable from other hosts; reloaded on SIGHUP"},"access_policy_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the file of roles and rules that decide what each client may do; without it, the role of the token or certificate decides; reloaded on SIGHUP"},"signing_key_file":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM file with this node's Ed25519 key, for mechanisms that sign messages; takes effect at a restart"},"recovery_admin":{"type":"string","minLength":1,"maxLength":256,"description":"the name of a client with the role admin that may change the access policy through this node whatever the policy says; set it only to end a lock-out; takes effect at a restart"}},"additionalProperties":false,"description":"authentication of members and clients"},"fault_tolerance":{"type":"object","default":{},"properties":{"failure_detector":{"const":"phi_accrual","default":"phi_accrual","description":"the failure detector (only one is available); takes effect at a restart"},"suspect_threshold":{"type":"number","minimum":0.5,"maximum":100,"default":8,"description":"the phi value at which a peer is suspected; 8 means a false suspicion once in a hundred million; takes effect at a restart"},"heartbeat_interval":{"type":"string","pattern":"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$","default":"1s","description":"a duration such as 500ms, 5s or 1m: the interval between heartbeats; takes effect at a restart"},"max_clock_error":{"type":"string","pattern":"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$","default":"100ms","description":"a duration such as 500ms, 5s or 1m: the maximum error of this machine's clock, for mechanisms that depend on time; takes effect at a restart"}},"additionalProperties":false,"description":"failure detection and clock assumptions"}},"additionalProperties":false,"description":"the settings of this node"}},"additionalProperties":false};
const func1 = Object.prototype.hasOwnProperty;
const pattern44 = new RegExp("^[a-z0-9._-]{1,64}$", "u");
const pattern45 = new RegExp("^[A-Za-z0-9._-]{1,64}$", "u");
const pattern46 = new RegExp("^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$", "u");
const pattern47 = new RegExp("^(off|(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5})$", "u");
const pattern50 = new RegExp("^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]{1,253}):[0-9]{1,5}$", "u");
const pattern53 = new RegExp("^[0-9a-f]{64}$", "u");
const pattern54 = new RegExp("^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$", "u");
const pattern55 = new RegExp("^https?://[^\\s]{1,2000}$", "u");
const pattern10 = new RegExp("^[a-z][a-z0-9-]{0,63}$", "u");
const pattern57 = new RegExp("^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$", "u");
const pattern58 = new RegExp("^[a-z][A-Za-z0-9_]{0,63}$", "u");
const pattern59 = new RegExp("^[1-9][0-9]{0,5}(s|m|h)$", "u");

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
if(data0.data_dir !== undefined){
let data8 = data0.data_dir;
const _errs19 = errors;
if(errors === _errs19){
if(typeof data8 === "string"){
if(data8.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/data_dir",schemaPath:"#/properties/consensus/properties/data_dir/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.data_dir,data:data8}];
return false;
}
else {
if(data8.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/data_dir",schemaPath:"#/properties/consensus/properties/data_dir/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.data_dir,data:data8}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/data_dir",schemaPath:"#/properties/consensus/properties/data_dir/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.data_dir.type,parentSchema:schema34.properties.consensus.properties.data_dir,data:data8}];
return false;
}
}
var valid1 = _errs19 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data9 = data0.peers;
const _errs21 = errors;
if(errors === _errs21){
if(Array.isArray(data9)){
if(data9.length > 1024){
validate86.errors = [{instancePath:instancePath+"/consensus/peers",schemaPath:"#/properties/consensus/properties/peers/maxItems",keyword:"maxItems",params:{limit: 1024},message:"must NOT have more than 1024 items",schema:1024,parentSchema:schema34.properties.consensus.properties.peers,data:data9}];
return false;
}
else {
var valid2 = true;
const len0 = data9.length;
for(let i0=0; i0<len0; i0++){
let data10 = data9[i0];
const _errs23 = errors;
if(errors === _errs23){
if(data10 && typeof data10 == "object" && !Array.isArray(data10)){
if(data10.weight === undefined){
data10.weight = 1;
}
const _errs25 = errors;
for(const key2 in data10){
if(!((((key2 === "address") || (key2 === "id")) || (key2 === "weight")) || (key2 === "public_key"))){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0,schemaPath:"#/properties/consensus/properties/peers/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.peers.items,data:data10}];
return false;
break;
}
}
if(_errs25 === errors){
if(data10.address !== undefined){
let data11 = data10.address;
const _errs26 = errors;
if(errors === _errs26){
if(typeof data11 === "string"){
if(!pattern46.test(data11)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/address",schemaPath:"#/properties/consensus/properties/peers/items/properties/address/pattern",keyword:"pattern",params:{pattern: "^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$"},message:"must match pattern \""+"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$"+"\"",schema:"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):[0-9]{1,5}$",parentSchema:schema34.properties.consensus.properties.peers.items.properties.address,data:data11}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/address",schemaPath:"#/properties/consensus/properties/peers/items/properties/address/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.peers.items.properties.address.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.address,data:data11}];
return false;
}
}
var valid3 = _errs26 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data10.id !== undefined){
let data12 = data10.id;
const _errs28 = errors;
if(errors === _errs28){
if(typeof data12 === "string"){
if(!pattern44.test(data12)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/id",schemaPath:"#/properties/consensus/properties/peers/items/properties/id/pattern",keyword:"pattern",params:{pattern: "^[a-z0-9._-]{1,64}$"},message:"must match pattern \""+"^[a-z0-9._-]{1,64}$"+"\"",schema:"^[a-z0-9._-]{1,64}$",parentSchema:schema34.properties.consensus.properties.peers.items.properties.id,data:data12}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/id",schemaPath:"#/properties/consensus/properties/peers/items/properties/id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.peers.items.properties.id.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.id,data:data12}];
return false;
}
}
var valid3 = _errs28 === errors;
}
else {
var valid3 = true;
}
if(valid3){
let data13 = data10.weight;
const _errs30 = errors;
if(!(((typeof data13 == "number") && (!(data13 % 1) && !isNaN(data13))) && (isFinite(data13)))){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/weight",schemaPath:"#/properties/consensus/properties/peers/items/properties/weight/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.peers.items.properties.weight.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.weight,data:data13}];
return false;
}
if(errors === _errs30){
if((typeof data13 == "number") && (isFinite(data13))){
if(data13 > 4294967296 || isNaN(data13)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/weight",schemaPath:"#/properties/consensus/properties/peers/items/properties/weight/maximum",keyword:"maximum",params:{comparison: "<=", limit: 4294967296},message:"must be <= 4294967296",schema:4294967296,parentSchema:schema34.properties.consensus.properties.peers.items.properties.weight,data:data13}];
return false;
}
else {
if(data13 < 1 || isNaN(data13)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/weight",schemaPath:"#/properties/consensus/properties/peers/items/properties/weight/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.peers.items.properties.weight,data:data13}];
return false;
}
}
}
}
var valid3 = _errs30 === errors;
if(valid3){
if(data10.public_key !== undefined){
let data14 = data10.public_key;
const _errs32 = errors;
if(errors === _errs32){
if(typeof data14 === "string"){
if(!pattern53.test(data14)){
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/public_key",schemaPath:"#/properties/consensus/properties/peers/items/properties/public_key/pattern",keyword:"pattern",params:{pattern: "^[0-9a-f]{64}$"},message:"must match pattern \""+"^[0-9a-f]{64}$"+"\"",schema:"^[0-9a-f]{64}$",parentSchema:schema34.properties.consensus.properties.peers.items.properties.public_key,data:data14}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0+"/public_key",schemaPath:"#/properties/consensus/properties/peers/items/properties/public_key/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.peers.items.properties.public_key.type,parentSchema:schema34.properties.consensus.properties.peers.items.properties.public_key,data:data14}];
return false;
}
}
var valid3 = _errs32 === errors;
}
else {
var valid3 = true;
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers/" + i0,schemaPath:"#/properties/consensus/properties/peers/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.peers.items.type,parentSchema:schema34.properties.consensus.properties.peers.items,data:data10}];
return false;
}
}
var valid2 = _errs23 === errors;
if(!valid2){
break;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/peers",schemaPath:"#/properties/consensus/properties/peers/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema34.properties.consensus.properties.peers.type,parentSchema:schema34.properties.consensus.properties.peers,data:data9}];
return false;
}
}
var valid1 = _errs21 === errors;
if(valid1){
if(data0.personal_data !== undefined){
let data15 = data0.personal_data;
const _errs34 = errors;
if(errors === _errs34){
if(data15 && typeof data15 == "object" && !Array.isArray(data15)){
const _errs36 = errors;
for(const key3 in data15){
if(!((key3 === "enabled") || (key3 === "key_dir"))){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data",schemaPath:"#/properties/consensus/properties/personal_data/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.personal_data,data:data15}];
return false;
break;
}
}
if(_errs36 === errors){
if(data15.enabled !== undefined){
let data16 = data15.enabled;
const _errs37 = errors;
if(typeof data16 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/enabled",schemaPath:"#/properties/consensus/properties/personal_data/properties/enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.personal_data.properties.enabled.type,parentSchema:schema34.properties.consensus.properties.personal_data.properties.enabled,data:data16}];
return false;
}
var valid4 = _errs37 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data15.key_dir !== undefined){
let data17 = data15.key_dir;
const _errs39 = errors;
if(errors === _errs39){
if(typeof data17 === "string"){
if(data17.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/key_dir",schemaPath:"#/properties/consensus/properties/personal_data/properties/key_dir/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.personal_data.properties.key_dir,data:data17}];
return false;
}
else {
if(data17.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/key_dir",schemaPath:"#/properties/consensus/properties/personal_data/properties/key_dir/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.personal_data.properties.key_dir,data:data17}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data/key_dir",schemaPath:"#/properties/consensus/properties/personal_data/properties/key_dir/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.personal_data.properties.key_dir.type,parentSchema:schema34.properties.consensus.properties.personal_data.properties.key_dir,data:data17}];
return false;
}
}
var valid4 = _errs39 === errors;
}
else {
var valid4 = true;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/personal_data",schemaPath:"#/properties/consensus/properties/personal_data/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.personal_data.type,parentSchema:schema34.properties.consensus.properties.personal_data,data:data15}];
return false;
}
}
var valid1 = _errs34 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.multi_signatures !== undefined){
let data18 = data0.multi_signatures;
const _errs41 = errors;
if(errors === _errs41){
if(data18 && typeof data18 == "object" && !Array.isArray(data18)){
let missing2;
if(((data18.key_file === undefined) && (missing2 = "key_file")) || ((data18.members_file === undefined) && (missing2 = "members_file"))){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures",schemaPath:"#/properties/consensus/properties/multi_signatures/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema34.properties.consensus.properties.multi_signatures.required,parentSchema:schema34.properties.consensus.properties.multi_signatures,data:data18}];
return false;
}
else {
const _errs43 = errors;
for(const key4 in data18){
if(!((key4 === "key_file") || (key4 === "members_file"))){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures",schemaPath:"#/properties/consensus/properties/multi_signatures/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key4},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.multi_signatures,data:data18}];
return false;
break;
}
}
if(_errs43 === errors){
if(data18.key_file !== undefined){
let data19 = data18.key_file;
const _errs44 = errors;
if(errors === _errs44){
if(typeof data19 === "string"){
if(data19.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/key_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.key_file,data:data19}];
return false;
}
else {
if(data19.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/key_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.key_file,data:data19}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/key_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.multi_signatures.properties.key_file.type,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.key_file,data:data19}];
return false;
}
}
var valid5 = _errs44 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data18.members_file !== undefined){
let data20 = data18.members_file;
const _errs46 = errors;
if(errors === _errs46){
if(typeof data20 === "string"){
if(data20.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/members_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/members_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.members_file,data:data20}];
return false;
}
else {
if(data20.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/members_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/members_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.members_file,data:data20}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures/members_file",schemaPath:"#/properties/consensus/properties/multi_signatures/properties/members_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.multi_signatures.properties.members_file.type,parentSchema:schema34.properties.consensus.properties.multi_signatures.properties.members_file,data:data20}];
return false;
}
}
var valid5 = _errs46 === errors;
}
else {
var valid5 = true;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/multi_signatures",schemaPath:"#/properties/consensus/properties/multi_signatures/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.multi_signatures.type,parentSchema:schema34.properties.consensus.properties.multi_signatures,data:data18}];
return false;
}
}
var valid1 = _errs41 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.discovery !== undefined){
let data21 = data0.discovery;
const _errs48 = errors;
if(errors === _errs48){
if(typeof data21 === "string"){
if(!pattern54.test(data21)){
validate86.errors = [{instancePath:instancePath+"/consensus/discovery",schemaPath:"#/properties/consensus/properties/discovery/pattern",keyword:"pattern",params:{pattern: "^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$"},message:"must match pattern \""+"^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$"+"\"",schema:"^(dns:[^\\s:/\\[\\]]{1,253}:[0-9]{1,5}|srv:[^\\s:/\\[\\]]{1,253}|kubernetes:[a-z0-9-]{1,63})$",parentSchema:schema34.properties.consensus.properties.discovery,data:data21}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/discovery",schemaPath:"#/properties/consensus/properties/discovery/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.discovery.type,parentSchema:schema34.properties.consensus.properties.discovery,data:data21}];
return false;
}
}
var valid1 = _errs48 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data22 = data0.log_level;
const _errs50 = errors;
if(!((((data22 === "debug") || (data22 === "info")) || (data22 === "warn")) || (data22 === "error"))){
validate86.errors = [{instancePath:instancePath+"/consensus/log_level",schemaPath:"#/properties/consensus/properties/log_level/enum",keyword:"enum",params:{allowedValues: schema34.properties.consensus.properties.log_level.enum},message:"must be equal to one of the allowed values",schema:schema34.properties.consensus.properties.log_level.enum,parentSchema:schema34.properties.consensus.properties.log_level,data:data22}];
return false;
}
var valid1 = _errs50 === errors;
if(valid1){
if(data0.traces_endpoint !== undefined){
let data23 = data0.traces_endpoint;
const _errs51 = errors;
if(errors === _errs51){
if(typeof data23 === "string"){
if(!pattern55.test(data23)){
validate86.errors = [{instancePath:instancePath+"/consensus/traces_endpoint",schemaPath:"#/properties/consensus/properties/traces_endpoint/pattern",keyword:"pattern",params:{pattern: "^https?://[^\\s]{1,2000}$"},message:"must match pattern \""+"^https?://[^\\s]{1,2000}$"+"\"",schema:"^https?://[^\\s]{1,2000}$",parentSchema:schema34.properties.consensus.properties.traces_endpoint,data:data23}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/traces_endpoint",schemaPath:"#/properties/consensus/properties/traces_endpoint/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.traces_endpoint.type,parentSchema:schema34.properties.consensus.properties.traces_endpoint,data:data23}];
return false;
}
}
var valid1 = _errs51 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data24 = data0.record;
const _errs53 = errors;
if(typeof data24 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/record",schemaPath:"#/properties/consensus/properties/record/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.record.type,parentSchema:schema34.properties.consensus.properties.record,data:data24}];
return false;
}
var valid1 = _errs53 === errors;
if(valid1){
let data25 = data0.join;
const _errs55 = errors;
if(typeof data25 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/join",schemaPath:"#/properties/consensus/properties/join/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.join.type,parentSchema:schema34.properties.consensus.properties.join,data:data25}];
return false;
}
var valid1 = _errs55 === errors;
if(valid1){
if(data0.feature_version !== undefined){
let data26 = data0.feature_version;
const _errs57 = errors;
if(!(((typeof data26 == "number") && (!(data26 % 1) && !isNaN(data26))) && (isFinite(data26)))){
validate86.errors = [{instancePath:instancePath+"/consensus/feature_version",schemaPath:"#/properties/consensus/properties/feature_version/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.feature_version.type,parentSchema:schema34.properties.consensus.properties.feature_version,data:data26}];
return false;
}
if(errors === _errs57){
if((typeof data26 == "number") && (isFinite(data26))){
if(data26 > 3 || isNaN(data26)){
validate86.errors = [{instancePath:instancePath+"/consensus/feature_version",schemaPath:"#/properties/consensus/properties/feature_version/maximum",keyword:"maximum",params:{comparison: "<=", limit: 3},message:"must be <= 3",schema:3,parentSchema:schema34.properties.consensus.properties.feature_version,data:data26}];
return false;
}
else {
if(data26 < 1 || isNaN(data26)){
validate86.errors = [{instancePath:instancePath+"/consensus/feature_version",schemaPath:"#/properties/consensus/properties/feature_version/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.feature_version,data:data26}];
return false;
}
}
}
}
var valid1 = _errs57 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.governance !== undefined){
let data27 = data0.governance;
const _errs59 = errors;
if(errors === _errs59){
if(data27 && typeof data27 == "object" && !Array.isArray(data27)){
const _errs61 = errors;
for(const key5 in data27){
if(!((((key5 === "enabled") || (key5 === "minimum_stake")) || (key5 === "slash_percent")) || (key5 === "epoch_seconds"))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance",schemaPath:"#/properties/consensus/properties/governance/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key5},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.governance,data:data27}];
return false;
break;
}
}
if(_errs61 === errors){
if(data27.enabled !== undefined){
let data28 = data27.enabled;
const _errs62 = errors;
if(typeof data28 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/enabled",schemaPath:"#/properties/consensus/properties/governance/properties/enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.governance.properties.enabled.type,parentSchema:schema34.properties.consensus.properties.governance.properties.enabled,data:data28}];
return false;
}
var valid6 = _errs62 === errors;
}
else {
var valid6 = true;
}
if(valid6){
if(data27.minimum_stake !== undefined){
let data29 = data27.minimum_stake;
const _errs64 = errors;
if(!(((typeof data29 == "number") && (!(data29 % 1) && !isNaN(data29))) && (isFinite(data29)))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/minimum_stake",schemaPath:"#/properties/consensus/properties/governance/properties/minimum_stake/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.governance.properties.minimum_stake.type,parentSchema:schema34.properties.consensus.properties.governance.properties.minimum_stake,data:data29}];
return false;
}
if(errors === _errs64){
if((typeof data29 == "number") && (isFinite(data29))){
if(data29 > 1000000000 || isNaN(data29)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/minimum_stake",schemaPath:"#/properties/consensus/properties/governance/properties/minimum_stake/maximum",keyword:"maximum",params:{comparison: "<=", limit: 1000000000},message:"must be <= 1000000000",schema:1000000000,parentSchema:schema34.properties.consensus.properties.governance.properties.minimum_stake,data:data29}];
return false;
}
else {
if(data29 < 1 || isNaN(data29)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/minimum_stake",schemaPath:"#/properties/consensus/properties/governance/properties/minimum_stake/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.governance.properties.minimum_stake,data:data29}];
return false;
}
}
}
}
var valid6 = _errs64 === errors;
}
else {
var valid6 = true;
}
if(valid6){
if(data27.slash_percent !== undefined){
let data30 = data27.slash_percent;
const _errs66 = errors;
if(!(((typeof data30 == "number") && (!(data30 % 1) && !isNaN(data30))) && (isFinite(data30)))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/slash_percent",schemaPath:"#/properties/consensus/properties/governance/properties/slash_percent/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.governance.properties.slash_percent.type,parentSchema:schema34.properties.consensus.properties.governance.properties.slash_percent,data:data30}];
return false;
}
if(errors === _errs66){
if((typeof data30 == "number") && (isFinite(data30))){
if(data30 > 90 || isNaN(data30)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/slash_percent",schemaPath:"#/properties/consensus/properties/governance/properties/slash_percent/maximum",keyword:"maximum",params:{comparison: "<=", limit: 90},message:"must be <= 90",schema:90,parentSchema:schema34.properties.consensus.properties.governance.properties.slash_percent,data:data30}];
return false;
}
else {
if(data30 < 1 || isNaN(data30)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/slash_percent",schemaPath:"#/properties/consensus/properties/governance/properties/slash_percent/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.governance.properties.slash_percent,data:data30}];
return false;
}
}
}
}
var valid6 = _errs66 === errors;
}
else {
var valid6 = true;
}
if(valid6){
if(data27.epoch_seconds !== undefined){
let data31 = data27.epoch_seconds;
const _errs68 = errors;
if(!(((typeof data31 == "number") && (!(data31 % 1) && !isNaN(data31))) && (isFinite(data31)))){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/epoch_seconds",schemaPath:"#/properties/consensus/properties/governance/properties/epoch_seconds/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.governance.properties.epoch_seconds.type,parentSchema:schema34.properties.consensus.properties.governance.properties.epoch_seconds,data:data31}];
return false;
}
if(errors === _errs68){
if((typeof data31 == "number") && (isFinite(data31))){
if(data31 > 604800 || isNaN(data31)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/epoch_seconds",schemaPath:"#/properties/consensus/properties/governance/properties/epoch_seconds/maximum",keyword:"maximum",params:{comparison: "<=", limit: 604800},message:"must be <= 604800",schema:604800,parentSchema:schema34.properties.consensus.properties.governance.properties.epoch_seconds,data:data31}];
return false;
}
else {
if(data31 < 5 || isNaN(data31)){
validate86.errors = [{instancePath:instancePath+"/consensus/governance/epoch_seconds",schemaPath:"#/properties/consensus/properties/governance/properties/epoch_seconds/minimum",keyword:"minimum",params:{comparison: ">=", limit: 5},message:"must be >= 5",schema:5,parentSchema:schema34.properties.consensus.properties.governance.properties.epoch_seconds,data:data31}];
return false;
}
}
}
}
var valid6 = _errs68 === errors;
}
else {
var valid6 = true;
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/governance",schemaPath:"#/properties/consensus/properties/governance/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.governance.type,parentSchema:schema34.properties.consensus.properties.governance,data:data27}];
return false;
}
}
var valid1 = _errs59 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.state !== undefined){
let data32 = data0.state;
const _errs70 = errors;
if(errors === _errs70){
if(data32 && typeof data32 == "object" && !Array.isArray(data32)){
const _errs72 = errors;
for(const key6 in data32){
if(!((((key6 === "quota") || (key6 === "history")) || (key6 === "request_size")) || (key6 === "txn_operations"))){
validate86.errors = [{instancePath:instancePath+"/consensus/state",schemaPath:"#/properties/consensus/properties/state/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key6},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.state,data:data32}];
return false;
break;
}
}
if(_errs72 === errors){
if(data32.quota !== undefined){
let data33 = data32.quota;
const _errs73 = errors;
const _errs74 = errors;
let valid8 = false;
const _errs75 = errors;
if(errors === _errs75){
if(typeof data33 === "string"){
if(data33.length > 32){
const err0 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf/0/maxLength",keyword:"maxLength",params:{limit: 32},message:"must NOT have more than 32 characters",schema:32,parentSchema:schema34.properties.consensus.properties.state.properties.quota.anyOf[0],data:data33};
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
const err1 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf/0/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.state.properties.quota.anyOf[0].type,parentSchema:schema34.properties.consensus.properties.state.properties.quota.anyOf[0],data:data33};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
}
}
var _valid0 = _errs75 === errors;
valid8 = valid8 || _valid0;
const _errs77 = errors;
if(!(((typeof data33 == "number") && (!(data33 % 1) && !isNaN(data33))) && (isFinite(data33)))){
const err2 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf/1/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.quota.anyOf[1].type,parentSchema:schema34.properties.consensus.properties.state.properties.quota.anyOf[1],data:data33};
if(vErrors === null){
vErrors = [err2];
}
else {
vErrors.push(err2);
}
errors++;
}
var _valid0 = _errs77 === errors;
valid8 = valid8 || _valid0;
if(!valid8){
const err3 = {instancePath:instancePath+"/consensus/state/quota",schemaPath:"#/properties/consensus/properties/state/properties/quota/anyOf",keyword:"anyOf",params:{},message:"must match a schema in anyOf",schema:schema34.properties.consensus.properties.state.properties.quota.anyOf,parentSchema:schema34.properties.consensus.properties.state.properties.quota,data:data33};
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
errors = _errs74;
if(vErrors !== null){
if(_errs74){
vErrors.length = _errs74;
}
else {
vErrors = null;
}
}
}
var valid7 = _errs73 === errors;
}
else {
var valid7 = true;
}
if(valid7){
if(data32.history !== undefined){
let data34 = data32.history;
const _errs79 = errors;
if(!(((typeof data34 == "number") && (!(data34 % 1) && !isNaN(data34))) && (isFinite(data34)))){
validate86.errors = [{instancePath:instancePath+"/consensus/state/history",schemaPath:"#/properties/consensus/properties/state/properties/history/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.history.type,parentSchema:schema34.properties.consensus.properties.state.properties.history,data:data34}];
return false;
}
if(errors === _errs79){
if((typeof data34 == "number") && (isFinite(data34))){
if(data34 > 10000000 || isNaN(data34)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/history",schemaPath:"#/properties/consensus/properties/state/properties/history/maximum",keyword:"maximum",params:{comparison: "<=", limit: 10000000},message:"must be <= 10000000",schema:10000000,parentSchema:schema34.properties.consensus.properties.state.properties.history,data:data34}];
return false;
}
else {
if(data34 < 1 || isNaN(data34)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/history",schemaPath:"#/properties/consensus/properties/state/properties/history/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.state.properties.history,data:data34}];
return false;
}
}
}
}
var valid7 = _errs79 === errors;
}
else {
var valid7 = true;
}
if(valid7){
if(data32.request_size !== undefined){
let data35 = data32.request_size;
const _errs81 = errors;
const _errs82 = errors;
let valid9 = false;
const _errs83 = errors;
if(errors === _errs83){
if(typeof data35 === "string"){
if(data35.length > 32){
const err4 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf/0/maxLength",keyword:"maxLength",params:{limit: 32},message:"must NOT have more than 32 characters",schema:32,parentSchema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[0],data:data35};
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
const err5 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf/0/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[0].type,parentSchema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[0],data:data35};
if(vErrors === null){
vErrors = [err5];
}
else {
vErrors.push(err5);
}
errors++;
}
}
var _valid1 = _errs83 === errors;
valid9 = valid9 || _valid1;
const _errs85 = errors;
if(!(((typeof data35 == "number") && (!(data35 % 1) && !isNaN(data35))) && (isFinite(data35)))){
const err6 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf/1/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[1].type,parentSchema:schema34.properties.consensus.properties.state.properties.request_size.anyOf[1],data:data35};
if(vErrors === null){
vErrors = [err6];
}
else {
vErrors.push(err6);
}
errors++;
}
var _valid1 = _errs85 === errors;
valid9 = valid9 || _valid1;
if(!valid9){
const err7 = {instancePath:instancePath+"/consensus/state/request_size",schemaPath:"#/properties/consensus/properties/state/properties/request_size/anyOf",keyword:"anyOf",params:{},message:"must match a schema in anyOf",schema:schema34.properties.consensus.properties.state.properties.request_size.anyOf,parentSchema:schema34.properties.consensus.properties.state.properties.request_size,data:data35};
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
errors = _errs82;
if(vErrors !== null){
if(_errs82){
vErrors.length = _errs82;
}
else {
vErrors = null;
}
}
}
var valid7 = _errs81 === errors;
}
else {
var valid7 = true;
}
if(valid7){
if(data32.txn_operations !== undefined){
let data36 = data32.txn_operations;
const _errs87 = errors;
if(!(((typeof data36 == "number") && (!(data36 % 1) && !isNaN(data36))) && (isFinite(data36)))){
validate86.errors = [{instancePath:instancePath+"/consensus/state/txn_operations",schemaPath:"#/properties/consensus/properties/state/properties/txn_operations/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.state.properties.txn_operations.type,parentSchema:schema34.properties.consensus.properties.state.properties.txn_operations,data:data36}];
return false;
}
if(errors === _errs87){
if((typeof data36 == "number") && (isFinite(data36))){
if(data36 > 32768 || isNaN(data36)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/txn_operations",schemaPath:"#/properties/consensus/properties/state/properties/txn_operations/maximum",keyword:"maximum",params:{comparison: "<=", limit: 32768},message:"must be <= 32768",schema:32768,parentSchema:schema34.properties.consensus.properties.state.properties.txn_operations,data:data36}];
return false;
}
else {
if(data36 < 128 || isNaN(data36)){
validate86.errors = [{instancePath:instancePath+"/consensus/state/txn_operations",schemaPath:"#/properties/consensus/properties/state/properties/txn_operations/minimum",keyword:"minimum",params:{comparison: ">=", limit: 128},message:"must be >= 128",schema:128,parentSchema:schema34.properties.consensus.properties.state.properties.txn_operations,data:data36}];
return false;
}
}
}
}
var valid7 = _errs87 === errors;
}
else {
var valid7 = true;
}
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/state",schemaPath:"#/properties/consensus/properties/state/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.state.type,parentSchema:schema34.properties.consensus.properties.state,data:data32}];
return false;
}
}
var valid1 = _errs70 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data37 = data0.protocol;
const _errs89 = errors;
if(errors === _errs89){
if(data37 && typeof data37 == "object" && !Array.isArray(data37)){
if(data37.timeout === undefined){
data37.timeout = "5s";
}
if(data37.retries === undefined){
data37.retries = 3;
}
if(data37.config === undefined){
data37.config = {};
}
const _errs91 = errors;
for(const key7 in data37){
if(!((((key7 === "type") || (key7 === "timeout")) || (key7 === "retries")) || (key7 === "config"))){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol",schemaPath:"#/properties/consensus/properties/protocol/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key7},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.protocol,data:data37}];
return false;
break;
}
}
if(_errs91 === errors){
if(data37.type !== undefined){
let data38 = data37.type;
const _errs92 = errors;
if(errors === _errs92){
if(typeof data38 === "string"){
if(!pattern10.test(data38)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/type",schemaPath:"#/properties/consensus/properties/protocol/properties/type/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema34.properties.consensus.properties.protocol.properties.type,data:data38}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/type",schemaPath:"#/properties/consensus/properties/protocol/properties/type/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.protocol.properties.type.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.type,data:data38}];
return false;
}
}
var valid10 = _errs92 === errors;
}
else {
var valid10 = true;
}
if(valid10){
let data39 = data37.timeout;
const _errs94 = errors;
if(errors === _errs94){
if(typeof data39 === "string"){
if(!pattern57.test(data39)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/timeout",schemaPath:"#/properties/consensus/properties/protocol/properties/timeout/pattern",keyword:"pattern",params:{pattern: "^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$"},message:"must match pattern \""+"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$"+"\"",schema:"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$",parentSchema:schema34.properties.consensus.properties.protocol.properties.timeout,data:data39}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/timeout",schemaPath:"#/properties/consensus/properties/protocol/properties/timeout/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.protocol.properties.timeout.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.timeout,data:data39}];
return false;
}
}
var valid10 = _errs94 === errors;
if(valid10){
let data40 = data37.retries;
const _errs96 = errors;
if(!(((typeof data40 == "number") && (!(data40 % 1) && !isNaN(data40))) && (isFinite(data40)))){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/retries",schemaPath:"#/properties/consensus/properties/protocol/properties/retries/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.protocol.properties.retries.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.retries,data:data40}];
return false;
}
if(errors === _errs96){
if((typeof data40 == "number") && (isFinite(data40))){
if(data40 > 100 || isNaN(data40)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/retries",schemaPath:"#/properties/consensus/properties/protocol/properties/retries/maximum",keyword:"maximum",params:{comparison: "<=", limit: 100},message:"must be <= 100",schema:100,parentSchema:schema34.properties.consensus.properties.protocol.properties.retries,data:data40}];
return false;
}
else {
if(data40 < 0 || isNaN(data40)){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/retries",schemaPath:"#/properties/consensus/properties/protocol/properties/retries/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema34.properties.consensus.properties.protocol.properties.retries,data:data40}];
return false;
}
}
}
}
var valid10 = _errs96 === errors;
if(valid10){
let data41 = data37.config;
const _errs98 = errors;
if(errors === _errs98){
if(data41 && typeof data41 == "object" && !Array.isArray(data41)){
if(Object.keys(data41).length > 64){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/maxProperties",keyword:"maxProperties",params:{limit: 64},message:"must NOT have more than 64 properties",schema:64,parentSchema:schema34.properties.consensus.properties.protocol.properties.config,data:data41}];
return false;
}
else {
for(const key8 in data41){
const _errs100 = errors;
if(typeof key8 === "string"){
if(!pattern58.test(key8)){
const err8 = {instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][A-Za-z0-9_]{0,63}$"},message:"must match pattern \""+"^[a-z][A-Za-z0-9_]{0,63}$"+"\"",schema:"^[a-z][A-Za-z0-9_]{0,63}$",parentSchema:schema34.properties.consensus.properties.protocol.properties.config.propertyNames,data:key8,propertyName:key8};
if(vErrors === null){
vErrors = [err8];
}
else {
vErrors.push(err8);
}
errors++;
}
}
var valid11 = _errs100 === errors;
if(!valid11){
const err9 = {instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/propertyNames",keyword:"propertyNames",params:{propertyName: key8},message:"property name must be valid",schema:schema34.properties.consensus.properties.protocol.properties.config.propertyNames,parentSchema:schema34.properties.consensus.properties.protocol.properties.config,data:data41};
if(vErrors === null){
vErrors = [err9];
}
else {
vErrors.push(err9);
}
errors++;
validate86.errors = vErrors;
return false;
break;
}
}
if(valid11){
for(const key9 in data41){
let data42 = data41[key9];
const _errs102 = errors;
if(((typeof data42 !== "string") && (!((typeof data42 == "number") && (isFinite(data42))))) && (typeof data42 !== "boolean")){
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/config/" + key9.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/consensus/properties/protocol/properties/config/additionalProperties/type",keyword:"type",params:{type: schema34.properties.consensus.properties.protocol.properties.config.additionalProperties.type},message:"must be string,number,boolean",schema:schema34.properties.consensus.properties.protocol.properties.config.additionalProperties.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.config.additionalProperties,data:data42}];
return false;
}
var valid12 = _errs102 === errors;
if(!valid12){
break;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol/config",schemaPath:"#/properties/consensus/properties/protocol/properties/config/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.protocol.properties.config.type,parentSchema:schema34.properties.consensus.properties.protocol.properties.config,data:data41}];
return false;
}
}
var valid10 = _errs98 === errors;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/protocol",schemaPath:"#/properties/consensus/properties/protocol/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.protocol.type,parentSchema:schema34.properties.consensus.properties.protocol,data:data37}];
return false;
}
}
var valid1 = _errs89 === errors;
if(valid1){
if(data0.audit !== undefined){
let data43 = data0.audit;
const _errs104 = errors;
if(errors === _errs104){
if(data43 && typeof data43 == "object" && !Array.isArray(data43)){
const _errs106 = errors;
for(const key10 in data43){
if(!(((((((key10 === "retention_days") || (key10 === "when_full")) || (key10 === "checkpoint_key_file")) || (key10 === "checkpoint_dir")) || (key10 === "checkpoint_interval")) || (key10 === "record_reads")) || (key10 === "record_writes"))){
validate86.errors = [{instancePath:instancePath+"/consensus/audit",schemaPath:"#/properties/consensus/properties/audit/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key10},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.audit,data:data43}];
return false;
break;
}
}
if(_errs106 === errors){
if(data43.retention_days !== undefined){
let data44 = data43.retention_days;
const _errs107 = errors;
if(!(((typeof data44 == "number") && (!(data44 % 1) && !isNaN(data44))) && (isFinite(data44)))){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/retention_days",schemaPath:"#/properties/consensus/properties/audit/properties/retention_days/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema34.properties.consensus.properties.audit.properties.retention_days.type,parentSchema:schema34.properties.consensus.properties.audit.properties.retention_days,data:data44}];
return false;
}
if(errors === _errs107){
if((typeof data44 == "number") && (isFinite(data44))){
if(data44 > 36500 || isNaN(data44)){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/retention_days",schemaPath:"#/properties/consensus/properties/audit/properties/retention_days/maximum",keyword:"maximum",params:{comparison: "<=", limit: 36500},message:"must be <= 36500",schema:36500,parentSchema:schema34.properties.consensus.properties.audit.properties.retention_days,data:data44}];
return false;
}
else {
if(data44 < 1 || isNaN(data44)){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/retention_days",schemaPath:"#/properties/consensus/properties/audit/properties/retention_days/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema34.properties.consensus.properties.audit.properties.retention_days,data:data44}];
return false;
}
}
}
}
var valid13 = _errs107 === errors;
}
else {
var valid13 = true;
}
if(valid13){
if(data43.when_full !== undefined){
let data45 = data43.when_full;
const _errs109 = errors;
if(!(((data45 === "continue") || (data45 === "refuse-writes")) || (data45 === "refuse-all"))){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/when_full",schemaPath:"#/properties/consensus/properties/audit/properties/when_full/enum",keyword:"enum",params:{allowedValues: schema34.properties.consensus.properties.audit.properties.when_full.enum},message:"must be equal to one of the allowed values",schema:schema34.properties.consensus.properties.audit.properties.when_full.enum,parentSchema:schema34.properties.consensus.properties.audit.properties.when_full,data:data45}];
return false;
}
var valid13 = _errs109 === errors;
}
else {
var valid13 = true;
}
if(valid13){
if(data43.checkpoint_key_file !== undefined){
let data46 = data43.checkpoint_key_file;
const _errs110 = errors;
if(errors === _errs110){
if(typeof data46 === "string"){
if(data46.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_key_file",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file,data:data46}];
return false;
}
else {
if(data46.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_key_file",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file,data:data46}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_key_file",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file.type,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_key_file,data:data46}];
return false;
}
}
var valid13 = _errs110 === errors;
}
else {
var valid13 = true;
}
if(valid13){
if(data43.checkpoint_dir !== undefined){
let data47 = data43.checkpoint_dir;
const _errs112 = errors;
if(errors === _errs112){
if(typeof data47 === "string"){
if(data47.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_dir",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_dir/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir,data:data47}];
return false;
}
else {
if(data47.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_dir",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_dir/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir,data:data47}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_dir",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_dir/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir.type,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_dir,data:data47}];
return false;
}
}
var valid13 = _errs112 === errors;
}
else {
var valid13 = true;
}
if(valid13){
if(data43.checkpoint_interval !== undefined){
let data48 = data43.checkpoint_interval;
const _errs114 = errors;
if(errors === _errs114){
if(typeof data48 === "string"){
if(!pattern59.test(data48)){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_interval",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_interval/pattern",keyword:"pattern",params:{pattern: "^[1-9][0-9]{0,5}(s|m|h)$"},message:"must match pattern \""+"^[1-9][0-9]{0,5}(s|m|h)$"+"\"",schema:"^[1-9][0-9]{0,5}(s|m|h)$",parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_interval,data:data48}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/checkpoint_interval",schemaPath:"#/properties/consensus/properties/audit/properties/checkpoint_interval/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.checkpoint_interval.type,parentSchema:schema34.properties.consensus.properties.audit.properties.checkpoint_interval,data:data48}];
return false;
}
}
var valid13 = _errs114 === errors;
}
else {
var valid13 = true;
}
if(valid13){
if(data43.record_reads !== undefined){
let data49 = data43.record_reads;
const _errs116 = errors;
if(errors === _errs116){
if(Array.isArray(data49)){
if(data49.length > 32){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads",schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads,data:data49}];
return false;
}
else {
var valid14 = true;
const len1 = data49.length;
for(let i1=0; i1<len1; i1++){
let data50 = data49[i1];
const _errs118 = errors;
if(errors === _errs118){
if(typeof data50 === "string"){
if(data50.length > 256){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads/" + i1,schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/items/maxLength",keyword:"maxLength",params:{limit: 256},message:"must NOT have more than 256 characters",schema:256,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads.items,data:data50}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads/" + i1,schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.record_reads.items.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads.items,data:data50}];
return false;
}
}
var valid14 = _errs118 === errors;
if(!valid14){
break;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_reads",schemaPath:"#/properties/consensus/properties/audit/properties/record_reads/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema34.properties.consensus.properties.audit.properties.record_reads.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_reads,data:data49}];
return false;
}
}
var valid13 = _errs116 === errors;
}
else {
var valid13 = true;
}
if(valid13){
if(data43.record_writes !== undefined){
let data51 = data43.record_writes;
const _errs120 = errors;
if(errors === _errs120){
if(Array.isArray(data51)){
if(data51.length > 32){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes",schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes,data:data51}];
return false;
}
else {
var valid15 = true;
const len2 = data51.length;
for(let i2=0; i2<len2; i2++){
let data52 = data51[i2];
const _errs122 = errors;
if(errors === _errs122){
if(typeof data52 === "string"){
if(data52.length > 256){
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes/" + i2,schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/items/maxLength",keyword:"maxLength",params:{limit: 256},message:"must NOT have more than 256 characters",schema:256,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes.items,data:data52}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes/" + i2,schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.audit.properties.record_writes.items.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes.items,data:data52}];
return false;
}
}
var valid15 = _errs122 === errors;
if(!valid15){
break;
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/audit/record_writes",schemaPath:"#/properties/consensus/properties/audit/properties/record_writes/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema34.properties.consensus.properties.audit.properties.record_writes.type,parentSchema:schema34.properties.consensus.properties.audit.properties.record_writes,data:data51}];
return false;
}
}
var valid13 = _errs120 === errors;
}
else {
var valid13 = true;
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
validate86.errors = [{instancePath:instancePath+"/consensus/audit",schemaPath:"#/properties/consensus/properties/audit/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.audit.type,parentSchema:schema34.properties.consensus.properties.audit,data:data43}];
return false;
}
}
var valid1 = _errs104 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data53 = data0.security;
const _errs124 = errors;
if(errors === _errs124){
if(data53 && typeof data53 == "object" && !Array.isArray(data53)){
if(data53.tls_enabled === undefined){
data53.tls_enabled = true;
}
const _errs126 = errors;
for(const key11 in data53){
if(!((((((((key11 === "tls_enabled") || (key11 === "cert_file")) || (key11 === "key_file")) || (key11 === "ca_file")) || (key11 === "api_tokens_file")) || (key11 === "access_policy_file")) || (key11 === "signing_key_file")) || (key11 === "recovery_admin"))){
validate86.errors = [{instancePath:instancePath+"/consensus/security",schemaPath:"#/properties/consensus/properties/security/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key11},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.security,data:data53}];
return false;
break;
}
}
if(_errs126 === errors){
let data54 = data53.tls_enabled;
const _errs127 = errors;
if(typeof data54 !== "boolean"){
validate86.errors = [{instancePath:instancePath+"/consensus/security/tls_enabled",schemaPath:"#/properties/consensus/properties/security/properties/tls_enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema34.properties.consensus.properties.security.properties.tls_enabled.type,parentSchema:schema34.properties.consensus.properties.security.properties.tls_enabled,data:data54}];
return false;
}
var valid16 = _errs127 === errors;
if(valid16){
if(data53.cert_file !== undefined){
let data55 = data53.cert_file;
const _errs129 = errors;
if(errors === _errs129){
if(typeof data55 === "string"){
if(data55.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/cert_file",schemaPath:"#/properties/consensus/properties/security/properties/cert_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.cert_file,data:data55}];
return false;
}
else {
if(data55.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/cert_file",schemaPath:"#/properties/consensus/properties/security/properties/cert_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.cert_file,data:data55}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/cert_file",schemaPath:"#/properties/consensus/properties/security/properties/cert_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.cert_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.cert_file,data:data55}];
return false;
}
}
var valid16 = _errs129 === errors;
}
else {
var valid16 = true;
}
if(valid16){
if(data53.key_file !== undefined){
let data56 = data53.key_file;
const _errs131 = errors;
if(errors === _errs131){
if(typeof data56 === "string"){
if(data56.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/key_file",schemaPath:"#/properties/consensus/properties/security/properties/key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.key_file,data:data56}];
return false;
}
else {
if(data56.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/key_file",schemaPath:"#/properties/consensus/properties/security/properties/key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.key_file,data:data56}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/key_file",schemaPath:"#/properties/consensus/properties/security/properties/key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.key_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.key_file,data:data56}];
return false;
}
}
var valid16 = _errs131 === errors;
}
else {
var valid16 = true;
}
if(valid16){
if(data53.ca_file !== undefined){
let data57 = data53.ca_file;
const _errs133 = errors;
if(errors === _errs133){
if(typeof data57 === "string"){
if(data57.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/ca_file",schemaPath:"#/properties/consensus/properties/security/properties/ca_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.ca_file,data:data57}];
return false;
}
else {
if(data57.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/ca_file",schemaPath:"#/properties/consensus/properties/security/properties/ca_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.ca_file,data:data57}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/ca_file",schemaPath:"#/properties/consensus/properties/security/properties/ca_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.ca_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.ca_file,data:data57}];
return false;
}
}
var valid16 = _errs133 === errors;
}
else {
var valid16 = true;
}
if(valid16){
if(data53.api_tokens_file !== undefined){
let data58 = data53.api_tokens_file;
const _errs135 = errors;
if(errors === _errs135){
if(typeof data58 === "string"){
if(data58.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/api_tokens_file",schemaPath:"#/properties/consensus/properties/security/properties/api_tokens_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.api_tokens_file,data:data58}];
return false;
}
else {
if(data58.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/api_tokens_file",schemaPath:"#/properties/consensus/properties/security/properties/api_tokens_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.api_tokens_file,data:data58}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/api_tokens_file",schemaPath:"#/properties/consensus/properties/security/properties/api_tokens_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.api_tokens_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.api_tokens_file,data:data58}];
return false;
}
}
var valid16 = _errs135 === errors;
}
else {
var valid16 = true;
}
if(valid16){
if(data53.access_policy_file !== undefined){
let data59 = data53.access_policy_file;
const _errs137 = errors;
if(errors === _errs137){
if(typeof data59 === "string"){
if(data59.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/access_policy_file",schemaPath:"#/properties/consensus/properties/security/properties/access_policy_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.access_policy_file,data:data59}];
return false;
}
else {
if(data59.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/access_policy_file",schemaPath:"#/properties/consensus/properties/security/properties/access_policy_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.access_policy_file,data:data59}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/access_policy_file",schemaPath:"#/properties/consensus/properties/security/properties/access_policy_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.access_policy_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.access_policy_file,data:data59}];
return false;
}
}
var valid16 = _errs137 === errors;
}
else {
var valid16 = true;
}
if(valid16){
if(data53.signing_key_file !== undefined){
let data60 = data53.signing_key_file;
const _errs139 = errors;
if(errors === _errs139){
if(typeof data60 === "string"){
if(data60.length > 4096){
validate86.errors = [{instancePath:instancePath+"/consensus/security/signing_key_file",schemaPath:"#/properties/consensus/properties/security/properties/signing_key_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema34.properties.consensus.properties.security.properties.signing_key_file,data:data60}];
return false;
}
else {
if(data60.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/signing_key_file",schemaPath:"#/properties/consensus/properties/security/properties/signing_key_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.signing_key_file,data:data60}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/signing_key_file",schemaPath:"#/properties/consensus/properties/security/properties/signing_key_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.signing_key_file.type,parentSchema:schema34.properties.consensus.properties.security.properties.signing_key_file,data:data60}];
return false;
}
}
var valid16 = _errs139 === errors;
}
else {
var valid16 = true;
}
if(valid16){
if(data53.recovery_admin !== undefined){
let data61 = data53.recovery_admin;
const _errs141 = errors;
if(errors === _errs141){
if(typeof data61 === "string"){
if(data61.length > 256){
validate86.errors = [{instancePath:instancePath+"/consensus/security/recovery_admin",schemaPath:"#/properties/consensus/properties/security/properties/recovery_admin/maxLength",keyword:"maxLength",params:{limit: 256},message:"must NOT have more than 256 characters",schema:256,parentSchema:schema34.properties.consensus.properties.security.properties.recovery_admin,data:data61}];
return false;
}
else {
if(data61.length < 1){
validate86.errors = [{instancePath:instancePath+"/consensus/security/recovery_admin",schemaPath:"#/properties/consensus/properties/security/properties/recovery_admin/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema34.properties.consensus.properties.security.properties.recovery_admin,data:data61}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/security/recovery_admin",schemaPath:"#/properties/consensus/properties/security/properties/recovery_admin/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.security.properties.recovery_admin.type,parentSchema:schema34.properties.consensus.properties.security.properties.recovery_admin,data:data61}];
return false;
}
}
var valid16 = _errs141 === errors;
}
else {
var valid16 = true;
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
validate86.errors = [{instancePath:instancePath+"/consensus/security",schemaPath:"#/properties/consensus/properties/security/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.security.type,parentSchema:schema34.properties.consensus.properties.security,data:data53}];
return false;
}
}
var valid1 = _errs124 === errors;
if(valid1){
let data62 = data0.fault_tolerance;
const _errs143 = errors;
if(errors === _errs143){
if(data62 && typeof data62 == "object" && !Array.isArray(data62)){
if(data62.failure_detector === undefined){
data62.failure_detector = "phi_accrual";
}
if(data62.suspect_threshold === undefined){
data62.suspect_threshold = 8;
}
if(data62.heartbeat_interval === undefined){
data62.heartbeat_interval = "1s";
}
if(data62.max_clock_error === undefined){
data62.max_clock_error = "100ms";
}
const _errs145 = errors;
for(const key12 in data62){
if(!((((key12 === "failure_detector") || (key12 === "suspect_threshold")) || (key12 === "heartbeat_interval")) || (key12 === "max_clock_error"))){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance",schemaPath:"#/properties/consensus/properties/fault_tolerance/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key12},message:"must NOT have additional properties",schema:false,parentSchema:schema34.properties.consensus.properties.fault_tolerance,data:data62}];
return false;
break;
}
}
if(_errs145 === errors){
let data63 = data62.failure_detector;
const _errs146 = errors;
if("phi_accrual" !== data63){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/failure_detector",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/failure_detector/const",keyword:"const",params:{allowedValue: "phi_accrual"},message:"must be equal to constant",schema:"phi_accrual",parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.failure_detector,data:data63}];
return false;
}
var valid17 = _errs146 === errors;
if(valid17){
let data64 = data62.suspect_threshold;
const _errs147 = errors;
if(errors === _errs147){
if((typeof data64 == "number") && (isFinite(data64))){
if(data64 > 100 || isNaN(data64)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/suspect_threshold",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/suspect_threshold/maximum",keyword:"maximum",params:{comparison: "<=", limit: 100},message:"must be <= 100",schema:100,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold,data:data64}];
return false;
}
else {
if(data64 < 0.5 || isNaN(data64)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/suspect_threshold",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/suspect_threshold/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.5},message:"must be >= 0.5",schema:0.5,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold,data:data64}];
return false;
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/suspect_threshold",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/suspect_threshold/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.suspect_threshold,data:data64}];
return false;
}
}
var valid17 = _errs147 === errors;
if(valid17){
let data65 = data62.heartbeat_interval;
const _errs149 = errors;
if(errors === _errs149){
if(typeof data65 === "string"){
if(!pattern57.test(data65)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/heartbeat_interval",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/heartbeat_interval/pattern",keyword:"pattern",params:{pattern: "^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$"},message:"must match pattern \""+"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$"+"\"",schema:"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$",parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.heartbeat_interval,data:data65}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/heartbeat_interval",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/heartbeat_interval/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.fault_tolerance.properties.heartbeat_interval.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.heartbeat_interval,data:data65}];
return false;
}
}
var valid17 = _errs149 === errors;
if(valid17){
let data66 = data62.max_clock_error;
const _errs151 = errors;
if(errors === _errs151){
if(typeof data66 === "string"){
if(!pattern57.test(data66)){
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/max_clock_error",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/max_clock_error/pattern",keyword:"pattern",params:{pattern: "^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$"},message:"must match pattern \""+"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$"+"\"",schema:"^[0-9]{1,9}(\\.[0-9]{1,3})?(ms|s|m|h)$",parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.max_clock_error,data:data66}];
return false;
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance/max_clock_error",schemaPath:"#/properties/consensus/properties/fault_tolerance/properties/max_clock_error/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema34.properties.consensus.properties.fault_tolerance.properties.max_clock_error.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance.properties.max_clock_error,data:data66}];
return false;
}
}
var valid17 = _errs151 === errors;
}
}
}
}
}
else {
validate86.errors = [{instancePath:instancePath+"/consensus/fault_tolerance",schemaPath:"#/properties/consensus/properties/fault_tolerance/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema34.properties.consensus.properties.fault_tolerance.type,parentSchema:schema34.properties.consensus.properties.fault_tolerance,data:data62}];
return false;
}
}
var valid1 = _errs143 === errors;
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
