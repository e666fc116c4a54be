// Generated from schemas/ by compile-validators.ts; do not edit.
/* oxlint-disable */
// oxfmt-ignore
export const FEDERATION_VALIDATORS = (() => {

const schema35 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/federation-configuration.schema.json","title":"federation-configuration","description":"The file bridge.runtime.yaml of hypersync federation. Top-level sections other than consensus belong to other programs.","type":"object","properties":{"consensus":{"type":"object","description":"the settings of the agent and the forge","default":{},"properties":{"node_id":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$","description":"1 to 128 characters of A-Z a-z 0-9 . _ -, starting with a letter or digit: the name of this agent, unique in its environment"},"environment":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$","description":"1 to 128 characters of A-Z a-z 0-9 . _ -, starting with a letter or digit: the environment, whose agents elect one leader"},"enabled":{"type":"boolean","description":"whether this agent stands for election; if not, it stays a witness","default":true},"election_method":{"enum":["highest-epoch","consensus-lease","highest_epoch","consensus_lease"],"description":"the election method (default: consensus-lease if a cluster is configured, and otherwise highest-epoch)"},"interval":{"type":["number","string"],"minimum":0.05,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds between elections","default":180,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"leader_poll_interval":{"type":["number","string"],"minimum":0.05,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds between two requests for the leader to the forge","default":10,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"stale_threshold":{"type":["number","string"],"minimum":0.1,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds of silence after which an agent is stale","default":300,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"lease_ttl":{"type":["integer","string"],"minimum":1,"maximum":86400,"default":10,"description":"a number or a duration such as 1m30s: the whole seconds for which a consensus-lease leadership outlives its agent","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"takeover_delay":{"type":["number","string"],"minimum":0,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds that a better candidate waits before a consensus-lease leader resigns (default: twice its lease_ttl)","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"priority":{"type":"integer","minimum":-1000000,"maximum":1000000,"default":0,"description":"the weight of this agent; the higher one wins"},"preferred_leader":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$","description":"1 to 128 characters of A-Z a-z 0-9 . _ -, starting with a letter or digit: the agent that wins whenever it is active"},"epoch":{"type":"integer","minimum":0,"maximum":9007199254740991,"description":"the epoch of this agent (default: its start time in Unix seconds)"},"seal_file":{"type":"string","minLength":1,"maxLength":4096,"description":"a file with one seal on each line; the first signs, and all are accepted"},"log_level":{"enum":["debug","info","warn","error"],"default":"info","description":"the lowest level that is logged"},"heartbeat":{"type":"object","description":"the heartbeats","default":{},"properties":{"enabled":{"type":"boolean","description":"whether this agent sends heartbeats to the forge","default":true},"interval":{"type":["number","string"],"minimum":0.05,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds between heartbeats","default":60,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"}},"additionalProperties":false},"api":{"type":"object","description":"the agent's HTTP server","default":{},"properties":{"listen":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$","description":"host:port on which the agent serves HTTP (default: 127.0.0.1:7878, or a free port if that is taken)"},"advertise":{"type":"string","maxLength":512,"pattern":"^(https?)://[^\\s/?#@]+(/[^\\s?#]*)?$","description":"an http or https URL without credentials or query, at which other hosts reach this agent"},"tls_cert":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM certificate chain with which the agent serves HTTPS"},"tls_key":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM key of that certificate"},"deploy_token_file":{"type":"string","minLength":1,"maxLength":4096,"description":"a file with one bearer token for POST /deploy on each line"}},"additionalProperties":false},"cluster":{"type":"object","description":"the cluster that grants the lease","default":{},"properties":{"clients":{"type":"string","minLength":1,"maxLength":4096,"description":"comma-separated host:port of client services"},"node_config":{"type":"string","minLength":1,"maxLength":4096,"description":"the configuration file of a local node, which supplies address and credentials"},"token_file":{"type":"string","minLength":1,"maxLength":4096,"description":"a file that contains a bearer token for the cluster"},"ca":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM CA certificate of the cluster"},"cert":{"type":"string","minLength":1,"maxLength":4096,"description":"a PEM client certificate, as an alternative to a token"},"key":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM key of the client certificate"}},"additionalProperties":false},"handover":{"type":"object","description":"the container handover","default":{},"properties":{"enabled":{"type":"boolean","description":"whether the agent uses the container engine","default":true},"on_demotion":{"enum":["release","drain"],"default":"release","description":"what a demoted leader does with its containers: leave them running, or stop them"},"drain_delay":{"type":["number","string"],"minimum":0,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds before a drain stops the containers","default":10,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"stop_timeout":{"type":["integer","string"],"minimum":0,"maximum":3600,"default":10,"description":"a number or a duration such as 1m30s: the whole seconds between SIGTERM and SIGKILL for a container","pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"startup_wait":{"type":["number","string"],"minimum":0,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds for which a new container must stay up","default":1,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"check_interval":{"type":["number","string"],"minimum":0.05,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds between checks of the container engine","default":5,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"network":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$","description":"1 to 128 characters of A-Z a-z 0-9 . _ -, starting with a letter or digit: the default network of deployed containers"},"allowed_host_paths":{"type":"array","maxItems":256,"description":"the host paths that a deploy may mount, with everything below them","items":{"type":"string","maxLength":4096,"pattern":"^/[^:]*(:ro)?$","description":"an absolute path, with the suffix :ro to allow only reading"}},"allowed_volumes":{"type":"array","maxItems":256,"description":"the volumes that a deploy may name","items":{"type":"string","maxLength":4096,"pattern":"^[A-Za-z0-9._*-]+$","description":"the name of a volume, in which * stands for any text"}},"allowed_labels":{"type":"array","maxItems":256,"description":"the labels that a deploy may set","items":{"type":"string","maxLength":4096,"pattern":"^\\S+$","description":"the key of a label, in which * stands for any text"}},"max_memory":{"type":["integer","string"],"minimum":6291456,"maximum":9007199254740991,"pattern":"^[0-9]{1,15}(\\.[0-9]{1,3})? ?([kmgt]|[KMGT]iB)$","description":"bytes or a size such as 512MiB: the most memory of a container"},"max_cpus":{"type":"number","minimum":0.01,"maximum":4096,"description":"the most CPUs of a container"},"max_pids":{"type":"integer","minimum":1,"maximum":4194304,"description":"the most processes of a container"}},"additionalProperties":false},"forge":{"type":"object","description":"the forge","default":{},"properties":{"url":{"type":"string","maxLength":512,"pattern":"^(dominion|https?)://[^\\s/?#@]+(/[^\\s?#]*)?$","description":"a dominion://, https:// or http:// URL without credentials or query, at which agents reach the forge"},"ca":{"type":"string","minLength":1,"maxLength":4096,"description":"PEM CA certificates that agents trust for the forge, in addition to the usual ones"},"timeout":{"type":["number","string"],"minimum":0.05,"maximum":86400,"description":"a number or a duration such as 1m30s: the seconds that a request to the forge may take","default":5,"pattern":"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},"listen":{"type":"string","pattern":"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$","description":"host:port on which the forge serves HTTP","default":"127.0.0.1:7879"},"data_dir":{"type":"string","minLength":1,"maxLength":4096,"description":"the data directory of the forge"},"tls_cert":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM certificate chain with which the forge serves HTTPS"},"tls_key":{"type":"string","minLength":1,"maxLength":4096,"description":"the PEM key of that certificate"}},"additionalProperties":false},"ledger_forward":{"type":"boolean","description":"whether the forge forwards its history to the ledger (default: true if the ledger has a url)"},"ledger":{"type":"object","description":"the ledger","default":{},"properties":{"url":{"type":"string","maxLength":512,"pattern":"^(https?)://[^\\s/?#@]+(/[^\\s#]*)?$","description":"an http or https URL without credentials, to which the forge posts its history"},"token_file":{"type":"string","minLength":1,"maxLength":4096,"description":"a file that contains a bearer token for the ledger"},"ca":{"type":"string","minLength":1,"maxLength":4096,"description":"PEM CA certificates that the forge trusts for the ledger, in addition to the usual ones"}},"additionalProperties":false}},"additionalProperties":false}},"additionalProperties":true};
const func1 = Object.prototype.hasOwnProperty;
const pattern65 = new RegExp("^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$", "u");
const pattern51 = new RegExp("^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$", "u");
const pattern74 = new RegExp("^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$", "u");
const pattern75 = new RegExp("^(https?)://[^\\s/?#@]+(/[^\\s?#]*)?$", "u");
const pattern81 = new RegExp("^/[^:]*(:ro)?$", "u");
const pattern82 = new RegExp("^[A-Za-z0-9._*-]+$", "u");
const pattern83 = new RegExp("^\\S+$", "u");
const pattern84 = new RegExp("^[0-9]{1,15}(\\.[0-9]{1,3})? ?([kmgt]|[KMGT]iB)$", "u");
const pattern85 = new RegExp("^(dominion|https?)://[^\\s/?#@]+(/[^\\s?#]*)?$", "u");
const pattern88 = new RegExp("^(https?)://[^\\s/?#@]+(/[^\\s#]*)?$", "u");

function validate87(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/federation-configuration.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate87.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
if(data.consensus === undefined){
data.consensus = {};
}
let data0 = data.consensus;
const _errs2 = errors;
if(errors === _errs2){
if(data0 && typeof data0 == "object" && !Array.isArray(data0)){
if(data0.enabled === undefined){
data0.enabled = true;
}
if(data0.interval === undefined){
data0.interval = 180;
}
if(data0.leader_poll_interval === undefined){
data0.leader_poll_interval = 10;
}
if(data0.stale_threshold === undefined){
data0.stale_threshold = 300;
}
if(data0.lease_ttl === undefined){
data0.lease_ttl = 10;
}
if(data0.priority === undefined){
data0.priority = 0;
}
if(data0.log_level === undefined){
data0.log_level = "info";
}
if(data0.heartbeat === undefined){
data0.heartbeat = {};
}
if(data0.api === undefined){
data0.api = {};
}
if(data0.cluster === undefined){
data0.cluster = {};
}
if(data0.handover === undefined){
data0.handover = {};
}
if(data0.forge === undefined){
data0.forge = {};
}
if(data0.ledger === undefined){
data0.ledger = {};
}
const _errs4 = errors;
for(const key0 in data0){
if(!(func1.call(schema35.properties.consensus.properties, key0))){
validate87.errors = [{instancePath:instancePath+"/consensus",schemaPath:"#/properties/consensus/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema35.properties.consensus,data:data0}];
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
if(!pattern65.test(data1)){
validate87.errors = [{instancePath:instancePath+"/consensus/node_id",schemaPath:"#/properties/consensus/properties/node_id/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$",parentSchema:schema35.properties.consensus.properties.node_id,data:data1}];
return false;
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/node_id",schemaPath:"#/properties/consensus/properties/node_id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.node_id.type,parentSchema:schema35.properties.consensus.properties.node_id,data:data1}];
return false;
}
}
var valid1 = _errs5 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.environment !== undefined){
let data2 = data0.environment;
const _errs7 = errors;
if(errors === _errs7){
if(typeof data2 === "string"){
if(!pattern65.test(data2)){
validate87.errors = [{instancePath:instancePath+"/consensus/environment",schemaPath:"#/properties/consensus/properties/environment/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$",parentSchema:schema35.properties.consensus.properties.environment,data:data2}];
return false;
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/environment",schemaPath:"#/properties/consensus/properties/environment/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.environment.type,parentSchema:schema35.properties.consensus.properties.environment,data:data2}];
return false;
}
}
var valid1 = _errs7 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data3 = data0.enabled;
const _errs9 = errors;
if(typeof data3 !== "boolean"){
validate87.errors = [{instancePath:instancePath+"/consensus/enabled",schemaPath:"#/properties/consensus/properties/enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema35.properties.consensus.properties.enabled.type,parentSchema:schema35.properties.consensus.properties.enabled,data:data3}];
return false;
}
var valid1 = _errs9 === errors;
if(valid1){
if(data0.election_method !== undefined){
let data4 = data0.election_method;
const _errs11 = errors;
if(!((((data4 === "highest-epoch") || (data4 === "consensus-lease")) || (data4 === "highest_epoch")) || (data4 === "consensus_lease"))){
validate87.errors = [{instancePath:instancePath+"/consensus/election_method",schemaPath:"#/properties/consensus/properties/election_method/enum",keyword:"enum",params:{allowedValues: schema35.properties.consensus.properties.election_method.enum},message:"must be equal to one of the allowed values",schema:schema35.properties.consensus.properties.election_method.enum,parentSchema:schema35.properties.consensus.properties.election_method,data:data4}];
return false;
}
var valid1 = _errs11 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data5 = data0.interval;
const _errs12 = errors;
if((!((typeof data5 == "number") && (isFinite(data5)))) && (typeof data5 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/interval",schemaPath:"#/properties/consensus/properties/interval/type",keyword:"type",params:{type: schema35.properties.consensus.properties.interval.type},message:"must be number,string",schema:schema35.properties.consensus.properties.interval.type,parentSchema:schema35.properties.consensus.properties.interval,data:data5}];
return false;
}
if(errors === _errs12){
if((typeof data5 == "number") && (isFinite(data5))){
if(data5 > 86400 || isNaN(data5)){
validate87.errors = [{instancePath:instancePath+"/consensus/interval",schemaPath:"#/properties/consensus/properties/interval/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.interval,data:data5}];
return false;
}
else {
if(data5 < 0.05 || isNaN(data5)){
validate87.errors = [{instancePath:instancePath+"/consensus/interval",schemaPath:"#/properties/consensus/properties/interval/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.05},message:"must be >= 0.05",schema:0.05,parentSchema:schema35.properties.consensus.properties.interval,data:data5}];
return false;
}
}
}
if(errors === _errs12){
if(typeof data5 === "string"){
if(!pattern51.test(data5)){
validate87.errors = [{instancePath:instancePath+"/consensus/interval",schemaPath:"#/properties/consensus/properties/interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.interval,data:data5}];
return false;
}
}
}
}
var valid1 = _errs12 === errors;
if(valid1){
let data6 = data0.leader_poll_interval;
const _errs14 = errors;
if((!((typeof data6 == "number") && (isFinite(data6)))) && (typeof data6 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/leader_poll_interval",schemaPath:"#/properties/consensus/properties/leader_poll_interval/type",keyword:"type",params:{type: schema35.properties.consensus.properties.leader_poll_interval.type},message:"must be number,string",schema:schema35.properties.consensus.properties.leader_poll_interval.type,parentSchema:schema35.properties.consensus.properties.leader_poll_interval,data:data6}];
return false;
}
if(errors === _errs14){
if((typeof data6 == "number") && (isFinite(data6))){
if(data6 > 86400 || isNaN(data6)){
validate87.errors = [{instancePath:instancePath+"/consensus/leader_poll_interval",schemaPath:"#/properties/consensus/properties/leader_poll_interval/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.leader_poll_interval,data:data6}];
return false;
}
else {
if(data6 < 0.05 || isNaN(data6)){
validate87.errors = [{instancePath:instancePath+"/consensus/leader_poll_interval",schemaPath:"#/properties/consensus/properties/leader_poll_interval/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.05},message:"must be >= 0.05",schema:0.05,parentSchema:schema35.properties.consensus.properties.leader_poll_interval,data:data6}];
return false;
}
}
}
if(errors === _errs14){
if(typeof data6 === "string"){
if(!pattern51.test(data6)){
validate87.errors = [{instancePath:instancePath+"/consensus/leader_poll_interval",schemaPath:"#/properties/consensus/properties/leader_poll_interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.leader_poll_interval,data:data6}];
return false;
}
}
}
}
var valid1 = _errs14 === errors;
if(valid1){
let data7 = data0.stale_threshold;
const _errs16 = errors;
if((!((typeof data7 == "number") && (isFinite(data7)))) && (typeof data7 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/stale_threshold",schemaPath:"#/properties/consensus/properties/stale_threshold/type",keyword:"type",params:{type: schema35.properties.consensus.properties.stale_threshold.type},message:"must be number,string",schema:schema35.properties.consensus.properties.stale_threshold.type,parentSchema:schema35.properties.consensus.properties.stale_threshold,data:data7}];
return false;
}
if(errors === _errs16){
if((typeof data7 == "number") && (isFinite(data7))){
if(data7 > 86400 || isNaN(data7)){
validate87.errors = [{instancePath:instancePath+"/consensus/stale_threshold",schemaPath:"#/properties/consensus/properties/stale_threshold/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.stale_threshold,data:data7}];
return false;
}
else {
if(data7 < 0.1 || isNaN(data7)){
validate87.errors = [{instancePath:instancePath+"/consensus/stale_threshold",schemaPath:"#/properties/consensus/properties/stale_threshold/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.1},message:"must be >= 0.1",schema:0.1,parentSchema:schema35.properties.consensus.properties.stale_threshold,data:data7}];
return false;
}
}
}
if(errors === _errs16){
if(typeof data7 === "string"){
if(!pattern51.test(data7)){
validate87.errors = [{instancePath:instancePath+"/consensus/stale_threshold",schemaPath:"#/properties/consensus/properties/stale_threshold/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.stale_threshold,data:data7}];
return false;
}
}
}
}
var valid1 = _errs16 === errors;
if(valid1){
let data8 = data0.lease_ttl;
const _errs18 = errors;
if((!(((typeof data8 == "number") && (!(data8 % 1) && !isNaN(data8))) && (isFinite(data8)))) && (typeof data8 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/lease_ttl",schemaPath:"#/properties/consensus/properties/lease_ttl/type",keyword:"type",params:{type: schema35.properties.consensus.properties.lease_ttl.type},message:"must be integer,string",schema:schema35.properties.consensus.properties.lease_ttl.type,parentSchema:schema35.properties.consensus.properties.lease_ttl,data:data8}];
return false;
}
if(errors === _errs18){
if((typeof data8 == "number") && (isFinite(data8))){
if(data8 > 86400 || isNaN(data8)){
validate87.errors = [{instancePath:instancePath+"/consensus/lease_ttl",schemaPath:"#/properties/consensus/properties/lease_ttl/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.lease_ttl,data:data8}];
return false;
}
else {
if(data8 < 1 || isNaN(data8)){
validate87.errors = [{instancePath:instancePath+"/consensus/lease_ttl",schemaPath:"#/properties/consensus/properties/lease_ttl/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema35.properties.consensus.properties.lease_ttl,data:data8}];
return false;
}
}
}
if(errors === _errs18){
if(typeof data8 === "string"){
if(!pattern51.test(data8)){
validate87.errors = [{instancePath:instancePath+"/consensus/lease_ttl",schemaPath:"#/properties/consensus/properties/lease_ttl/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.lease_ttl,data:data8}];
return false;
}
}
}
}
var valid1 = _errs18 === errors;
if(valid1){
if(data0.takeover_delay !== undefined){
let data9 = data0.takeover_delay;
const _errs20 = errors;
if((!((typeof data9 == "number") && (isFinite(data9)))) && (typeof data9 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/takeover_delay",schemaPath:"#/properties/consensus/properties/takeover_delay/type",keyword:"type",params:{type: schema35.properties.consensus.properties.takeover_delay.type},message:"must be number,string",schema:schema35.properties.consensus.properties.takeover_delay.type,parentSchema:schema35.properties.consensus.properties.takeover_delay,data:data9}];
return false;
}
if(errors === _errs20){
if((typeof data9 == "number") && (isFinite(data9))){
if(data9 > 86400 || isNaN(data9)){
validate87.errors = [{instancePath:instancePath+"/consensus/takeover_delay",schemaPath:"#/properties/consensus/properties/takeover_delay/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.takeover_delay,data:data9}];
return false;
}
else {
if(data9 < 0 || isNaN(data9)){
validate87.errors = [{instancePath:instancePath+"/consensus/takeover_delay",schemaPath:"#/properties/consensus/properties/takeover_delay/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema35.properties.consensus.properties.takeover_delay,data:data9}];
return false;
}
}
}
if(errors === _errs20){
if(typeof data9 === "string"){
if(!pattern51.test(data9)){
validate87.errors = [{instancePath:instancePath+"/consensus/takeover_delay",schemaPath:"#/properties/consensus/properties/takeover_delay/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.takeover_delay,data:data9}];
return false;
}
}
}
}
var valid1 = _errs20 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data10 = data0.priority;
const _errs22 = errors;
if(!(((typeof data10 == "number") && (!(data10 % 1) && !isNaN(data10))) && (isFinite(data10)))){
validate87.errors = [{instancePath:instancePath+"/consensus/priority",schemaPath:"#/properties/consensus/properties/priority/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema35.properties.consensus.properties.priority.type,parentSchema:schema35.properties.consensus.properties.priority,data:data10}];
return false;
}
if(errors === _errs22){
if((typeof data10 == "number") && (isFinite(data10))){
if(data10 > 1000000 || isNaN(data10)){
validate87.errors = [{instancePath:instancePath+"/consensus/priority",schemaPath:"#/properties/consensus/properties/priority/maximum",keyword:"maximum",params:{comparison: "<=", limit: 1000000},message:"must be <= 1000000",schema:1000000,parentSchema:schema35.properties.consensus.properties.priority,data:data10}];
return false;
}
else {
if(data10 < -1000000 || isNaN(data10)){
validate87.errors = [{instancePath:instancePath+"/consensus/priority",schemaPath:"#/properties/consensus/properties/priority/minimum",keyword:"minimum",params:{comparison: ">=", limit: -1000000},message:"must be >= -1000000",schema:-1000000,parentSchema:schema35.properties.consensus.properties.priority,data:data10}];
return false;
}
}
}
}
var valid1 = _errs22 === errors;
if(valid1){
if(data0.preferred_leader !== undefined){
let data11 = data0.preferred_leader;
const _errs24 = errors;
if(errors === _errs24){
if(typeof data11 === "string"){
if(!pattern65.test(data11)){
validate87.errors = [{instancePath:instancePath+"/consensus/preferred_leader",schemaPath:"#/properties/consensus/properties/preferred_leader/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$",parentSchema:schema35.properties.consensus.properties.preferred_leader,data:data11}];
return false;
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/preferred_leader",schemaPath:"#/properties/consensus/properties/preferred_leader/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.preferred_leader.type,parentSchema:schema35.properties.consensus.properties.preferred_leader,data:data11}];
return false;
}
}
var valid1 = _errs24 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.epoch !== undefined){
let data12 = data0.epoch;
const _errs26 = errors;
if(!(((typeof data12 == "number") && (!(data12 % 1) && !isNaN(data12))) && (isFinite(data12)))){
validate87.errors = [{instancePath:instancePath+"/consensus/epoch",schemaPath:"#/properties/consensus/properties/epoch/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema35.properties.consensus.properties.epoch.type,parentSchema:schema35.properties.consensus.properties.epoch,data:data12}];
return false;
}
if(errors === _errs26){
if((typeof data12 == "number") && (isFinite(data12))){
if(data12 > 9007199254740991 || isNaN(data12)){
validate87.errors = [{instancePath:instancePath+"/consensus/epoch",schemaPath:"#/properties/consensus/properties/epoch/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema35.properties.consensus.properties.epoch,data:data12}];
return false;
}
else {
if(data12 < 0 || isNaN(data12)){
validate87.errors = [{instancePath:instancePath+"/consensus/epoch",schemaPath:"#/properties/consensus/properties/epoch/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema35.properties.consensus.properties.epoch,data:data12}];
return false;
}
}
}
}
var valid1 = _errs26 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data0.seal_file !== undefined){
let data13 = data0.seal_file;
const _errs28 = errors;
if(errors === _errs28){
if(typeof data13 === "string"){
if(data13.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/seal_file",schemaPath:"#/properties/consensus/properties/seal_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.seal_file,data:data13}];
return false;
}
else {
if(data13.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/seal_file",schemaPath:"#/properties/consensus/properties/seal_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.seal_file,data:data13}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/seal_file",schemaPath:"#/properties/consensus/properties/seal_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.seal_file.type,parentSchema:schema35.properties.consensus.properties.seal_file,data:data13}];
return false;
}
}
var valid1 = _errs28 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data14 = data0.log_level;
const _errs30 = errors;
if(!((((data14 === "debug") || (data14 === "info")) || (data14 === "warn")) || (data14 === "error"))){
validate87.errors = [{instancePath:instancePath+"/consensus/log_level",schemaPath:"#/properties/consensus/properties/log_level/enum",keyword:"enum",params:{allowedValues: schema35.properties.consensus.properties.log_level.enum},message:"must be equal to one of the allowed values",schema:schema35.properties.consensus.properties.log_level.enum,parentSchema:schema35.properties.consensus.properties.log_level,data:data14}];
return false;
}
var valid1 = _errs30 === errors;
if(valid1){
let data15 = data0.heartbeat;
const _errs31 = errors;
if(errors === _errs31){
if(data15 && typeof data15 == "object" && !Array.isArray(data15)){
if(data15.enabled === undefined){
data15.enabled = true;
}
if(data15.interval === undefined){
data15.interval = 60;
}
const _errs33 = errors;
for(const key1 in data15){
if(!((key1 === "enabled") || (key1 === "interval"))){
validate87.errors = [{instancePath:instancePath+"/consensus/heartbeat",schemaPath:"#/properties/consensus/properties/heartbeat/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema35.properties.consensus.properties.heartbeat,data:data15}];
return false;
break;
}
}
if(_errs33 === errors){
let data16 = data15.enabled;
const _errs34 = errors;
if(typeof data16 !== "boolean"){
validate87.errors = [{instancePath:instancePath+"/consensus/heartbeat/enabled",schemaPath:"#/properties/consensus/properties/heartbeat/properties/enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema35.properties.consensus.properties.heartbeat.properties.enabled.type,parentSchema:schema35.properties.consensus.properties.heartbeat.properties.enabled,data:data16}];
return false;
}
var valid2 = _errs34 === errors;
if(valid2){
let data17 = data15.interval;
const _errs36 = errors;
if((!((typeof data17 == "number") && (isFinite(data17)))) && (typeof data17 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/heartbeat/interval",schemaPath:"#/properties/consensus/properties/heartbeat/properties/interval/type",keyword:"type",params:{type: schema35.properties.consensus.properties.heartbeat.properties.interval.type},message:"must be number,string",schema:schema35.properties.consensus.properties.heartbeat.properties.interval.type,parentSchema:schema35.properties.consensus.properties.heartbeat.properties.interval,data:data17}];
return false;
}
if(errors === _errs36){
if((typeof data17 == "number") && (isFinite(data17))){
if(data17 > 86400 || isNaN(data17)){
validate87.errors = [{instancePath:instancePath+"/consensus/heartbeat/interval",schemaPath:"#/properties/consensus/properties/heartbeat/properties/interval/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.heartbeat.properties.interval,data:data17}];
return false;
}
else {
if(data17 < 0.05 || isNaN(data17)){
validate87.errors = [{instancePath:instancePath+"/consensus/heartbeat/interval",schemaPath:"#/properties/consensus/properties/heartbeat/properties/interval/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.05},message:"must be >= 0.05",schema:0.05,parentSchema:schema35.properties.consensus.properties.heartbeat.properties.interval,data:data17}];
return false;
}
}
}
if(errors === _errs36){
if(typeof data17 === "string"){
if(!pattern51.test(data17)){
validate87.errors = [{instancePath:instancePath+"/consensus/heartbeat/interval",schemaPath:"#/properties/consensus/properties/heartbeat/properties/interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.heartbeat.properties.interval,data:data17}];
return false;
}
}
}
}
var valid2 = _errs36 === errors;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/heartbeat",schemaPath:"#/properties/consensus/properties/heartbeat/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.properties.consensus.properties.heartbeat.type,parentSchema:schema35.properties.consensus.properties.heartbeat,data:data15}];
return false;
}
}
var valid1 = _errs31 === errors;
if(valid1){
let data18 = data0.api;
const _errs38 = errors;
if(errors === _errs38){
if(data18 && typeof data18 == "object" && !Array.isArray(data18)){
const _errs40 = errors;
for(const key2 in data18){
if(!(((((key2 === "listen") || (key2 === "advertise")) || (key2 === "tls_cert")) || (key2 === "tls_key")) || (key2 === "deploy_token_file"))){
validate87.errors = [{instancePath:instancePath+"/consensus/api",schemaPath:"#/properties/consensus/properties/api/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema35.properties.consensus.properties.api,data:data18}];
return false;
break;
}
}
if(_errs40 === errors){
if(data18.listen !== undefined){
let data19 = data18.listen;
const _errs41 = errors;
if(errors === _errs41){
if(typeof data19 === "string"){
if(!pattern74.test(data19)){
validate87.errors = [{instancePath:instancePath+"/consensus/api/listen",schemaPath:"#/properties/consensus/properties/api/properties/listen/pattern",keyword:"pattern",params:{pattern: "^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$"},message:"must match pattern \""+"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$"+"\"",schema:"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$",parentSchema:schema35.properties.consensus.properties.api.properties.listen,data:data19}];
return false;
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/api/listen",schemaPath:"#/properties/consensus/properties/api/properties/listen/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.api.properties.listen.type,parentSchema:schema35.properties.consensus.properties.api.properties.listen,data:data19}];
return false;
}
}
var valid3 = _errs41 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data18.advertise !== undefined){
let data20 = data18.advertise;
const _errs43 = errors;
if(errors === _errs43){
if(typeof data20 === "string"){
if(data20.length > 512){
validate87.errors = [{instancePath:instancePath+"/consensus/api/advertise",schemaPath:"#/properties/consensus/properties/api/properties/advertise/maxLength",keyword:"maxLength",params:{limit: 512},message:"must NOT have more than 512 characters",schema:512,parentSchema:schema35.properties.consensus.properties.api.properties.advertise,data:data20}];
return false;
}
else {
if(!pattern75.test(data20)){
validate87.errors = [{instancePath:instancePath+"/consensus/api/advertise",schemaPath:"#/properties/consensus/properties/api/properties/advertise/pattern",keyword:"pattern",params:{pattern: "^(https?)://[^\\s/?#@]+(/[^\\s?#]*)?$"},message:"must match pattern \""+"^(https?)://[^\\s/?#@]+(/[^\\s?#]*)?$"+"\"",schema:"^(https?)://[^\\s/?#@]+(/[^\\s?#]*)?$",parentSchema:schema35.properties.consensus.properties.api.properties.advertise,data:data20}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/api/advertise",schemaPath:"#/properties/consensus/properties/api/properties/advertise/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.api.properties.advertise.type,parentSchema:schema35.properties.consensus.properties.api.properties.advertise,data:data20}];
return false;
}
}
var valid3 = _errs43 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data18.tls_cert !== undefined){
let data21 = data18.tls_cert;
const _errs45 = errors;
if(errors === _errs45){
if(typeof data21 === "string"){
if(data21.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/api/tls_cert",schemaPath:"#/properties/consensus/properties/api/properties/tls_cert/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.api.properties.tls_cert,data:data21}];
return false;
}
else {
if(data21.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/api/tls_cert",schemaPath:"#/properties/consensus/properties/api/properties/tls_cert/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.api.properties.tls_cert,data:data21}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/api/tls_cert",schemaPath:"#/properties/consensus/properties/api/properties/tls_cert/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.api.properties.tls_cert.type,parentSchema:schema35.properties.consensus.properties.api.properties.tls_cert,data:data21}];
return false;
}
}
var valid3 = _errs45 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data18.tls_key !== undefined){
let data22 = data18.tls_key;
const _errs47 = errors;
if(errors === _errs47){
if(typeof data22 === "string"){
if(data22.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/api/tls_key",schemaPath:"#/properties/consensus/properties/api/properties/tls_key/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.api.properties.tls_key,data:data22}];
return false;
}
else {
if(data22.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/api/tls_key",schemaPath:"#/properties/consensus/properties/api/properties/tls_key/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.api.properties.tls_key,data:data22}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/api/tls_key",schemaPath:"#/properties/consensus/properties/api/properties/tls_key/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.api.properties.tls_key.type,parentSchema:schema35.properties.consensus.properties.api.properties.tls_key,data:data22}];
return false;
}
}
var valid3 = _errs47 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data18.deploy_token_file !== undefined){
let data23 = data18.deploy_token_file;
const _errs49 = errors;
if(errors === _errs49){
if(typeof data23 === "string"){
if(data23.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/api/deploy_token_file",schemaPath:"#/properties/consensus/properties/api/properties/deploy_token_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.api.properties.deploy_token_file,data:data23}];
return false;
}
else {
if(data23.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/api/deploy_token_file",schemaPath:"#/properties/consensus/properties/api/properties/deploy_token_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.api.properties.deploy_token_file,data:data23}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/api/deploy_token_file",schemaPath:"#/properties/consensus/properties/api/properties/deploy_token_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.api.properties.deploy_token_file.type,parentSchema:schema35.properties.consensus.properties.api.properties.deploy_token_file,data:data23}];
return false;
}
}
var valid3 = _errs49 === errors;
}
else {
var valid3 = true;
}
}
}
}
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/api",schemaPath:"#/properties/consensus/properties/api/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.properties.consensus.properties.api.type,parentSchema:schema35.properties.consensus.properties.api,data:data18}];
return false;
}
}
var valid1 = _errs38 === errors;
if(valid1){
let data24 = data0.cluster;
const _errs51 = errors;
if(errors === _errs51){
if(data24 && typeof data24 == "object" && !Array.isArray(data24)){
const _errs53 = errors;
for(const key3 in data24){
if(!((((((key3 === "clients") || (key3 === "node_config")) || (key3 === "token_file")) || (key3 === "ca")) || (key3 === "cert")) || (key3 === "key"))){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster",schemaPath:"#/properties/consensus/properties/cluster/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema35.properties.consensus.properties.cluster,data:data24}];
return false;
break;
}
}
if(_errs53 === errors){
if(data24.clients !== undefined){
let data25 = data24.clients;
const _errs54 = errors;
if(errors === _errs54){
if(typeof data25 === "string"){
if(data25.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/clients",schemaPath:"#/properties/consensus/properties/cluster/properties/clients/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.cluster.properties.clients,data:data25}];
return false;
}
else {
if(data25.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/clients",schemaPath:"#/properties/consensus/properties/cluster/properties/clients/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.cluster.properties.clients,data:data25}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/clients",schemaPath:"#/properties/consensus/properties/cluster/properties/clients/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.cluster.properties.clients.type,parentSchema:schema35.properties.consensus.properties.cluster.properties.clients,data:data25}];
return false;
}
}
var valid4 = _errs54 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data24.node_config !== undefined){
let data26 = data24.node_config;
const _errs56 = errors;
if(errors === _errs56){
if(typeof data26 === "string"){
if(data26.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/node_config",schemaPath:"#/properties/consensus/properties/cluster/properties/node_config/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.cluster.properties.node_config,data:data26}];
return false;
}
else {
if(data26.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/node_config",schemaPath:"#/properties/consensus/properties/cluster/properties/node_config/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.cluster.properties.node_config,data:data26}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/node_config",schemaPath:"#/properties/consensus/properties/cluster/properties/node_config/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.cluster.properties.node_config.type,parentSchema:schema35.properties.consensus.properties.cluster.properties.node_config,data:data26}];
return false;
}
}
var valid4 = _errs56 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data24.token_file !== undefined){
let data27 = data24.token_file;
const _errs58 = errors;
if(errors === _errs58){
if(typeof data27 === "string"){
if(data27.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/token_file",schemaPath:"#/properties/consensus/properties/cluster/properties/token_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.cluster.properties.token_file,data:data27}];
return false;
}
else {
if(data27.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/token_file",schemaPath:"#/properties/consensus/properties/cluster/properties/token_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.cluster.properties.token_file,data:data27}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/token_file",schemaPath:"#/properties/consensus/properties/cluster/properties/token_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.cluster.properties.token_file.type,parentSchema:schema35.properties.consensus.properties.cluster.properties.token_file,data:data27}];
return false;
}
}
var valid4 = _errs58 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data24.ca !== undefined){
let data28 = data24.ca;
const _errs60 = errors;
if(errors === _errs60){
if(typeof data28 === "string"){
if(data28.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/ca",schemaPath:"#/properties/consensus/properties/cluster/properties/ca/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.cluster.properties.ca,data:data28}];
return false;
}
else {
if(data28.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/ca",schemaPath:"#/properties/consensus/properties/cluster/properties/ca/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.cluster.properties.ca,data:data28}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/ca",schemaPath:"#/properties/consensus/properties/cluster/properties/ca/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.cluster.properties.ca.type,parentSchema:schema35.properties.consensus.properties.cluster.properties.ca,data:data28}];
return false;
}
}
var valid4 = _errs60 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data24.cert !== undefined){
let data29 = data24.cert;
const _errs62 = errors;
if(errors === _errs62){
if(typeof data29 === "string"){
if(data29.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/cert",schemaPath:"#/properties/consensus/properties/cluster/properties/cert/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.cluster.properties.cert,data:data29}];
return false;
}
else {
if(data29.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/cert",schemaPath:"#/properties/consensus/properties/cluster/properties/cert/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.cluster.properties.cert,data:data29}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/cert",schemaPath:"#/properties/consensus/properties/cluster/properties/cert/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.cluster.properties.cert.type,parentSchema:schema35.properties.consensus.properties.cluster.properties.cert,data:data29}];
return false;
}
}
var valid4 = _errs62 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data24.key !== undefined){
let data30 = data24.key;
const _errs64 = errors;
if(errors === _errs64){
if(typeof data30 === "string"){
if(data30.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/key",schemaPath:"#/properties/consensus/properties/cluster/properties/key/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.cluster.properties.key,data:data30}];
return false;
}
else {
if(data30.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/key",schemaPath:"#/properties/consensus/properties/cluster/properties/key/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.cluster.properties.key,data:data30}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/cluster/key",schemaPath:"#/properties/consensus/properties/cluster/properties/key/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.cluster.properties.key.type,parentSchema:schema35.properties.consensus.properties.cluster.properties.key,data:data30}];
return false;
}
}
var valid4 = _errs64 === errors;
}
else {
var valid4 = true;
}
}
}
}
}
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/cluster",schemaPath:"#/properties/consensus/properties/cluster/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.properties.consensus.properties.cluster.type,parentSchema:schema35.properties.consensus.properties.cluster,data:data24}];
return false;
}
}
var valid1 = _errs51 === errors;
if(valid1){
let data31 = data0.handover;
const _errs66 = errors;
if(errors === _errs66){
if(data31 && typeof data31 == "object" && !Array.isArray(data31)){
if(data31.enabled === undefined){
data31.enabled = true;
}
if(data31.on_demotion === undefined){
data31.on_demotion = "release";
}
if(data31.drain_delay === undefined){
data31.drain_delay = 10;
}
if(data31.stop_timeout === undefined){
data31.stop_timeout = 10;
}
if(data31.startup_wait === undefined){
data31.startup_wait = 1;
}
if(data31.check_interval === undefined){
data31.check_interval = 5;
}
const _errs68 = errors;
for(const key4 in data31){
if(!(func1.call(schema35.properties.consensus.properties.handover.properties, key4))){
validate87.errors = [{instancePath:instancePath+"/consensus/handover",schemaPath:"#/properties/consensus/properties/handover/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key4},message:"must NOT have additional properties",schema:false,parentSchema:schema35.properties.consensus.properties.handover,data:data31}];
return false;
break;
}
}
if(_errs68 === errors){
let data32 = data31.enabled;
const _errs69 = errors;
if(typeof data32 !== "boolean"){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/enabled",schemaPath:"#/properties/consensus/properties/handover/properties/enabled/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema35.properties.consensus.properties.handover.properties.enabled.type,parentSchema:schema35.properties.consensus.properties.handover.properties.enabled,data:data32}];
return false;
}
var valid5 = _errs69 === errors;
if(valid5){
let data33 = data31.on_demotion;
const _errs71 = errors;
if(!((data33 === "release") || (data33 === "drain"))){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/on_demotion",schemaPath:"#/properties/consensus/properties/handover/properties/on_demotion/enum",keyword:"enum",params:{allowedValues: schema35.properties.consensus.properties.handover.properties.on_demotion.enum},message:"must be equal to one of the allowed values",schema:schema35.properties.consensus.properties.handover.properties.on_demotion.enum,parentSchema:schema35.properties.consensus.properties.handover.properties.on_demotion,data:data33}];
return false;
}
var valid5 = _errs71 === errors;
if(valid5){
let data34 = data31.drain_delay;
const _errs72 = errors;
if((!((typeof data34 == "number") && (isFinite(data34)))) && (typeof data34 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/drain_delay",schemaPath:"#/properties/consensus/properties/handover/properties/drain_delay/type",keyword:"type",params:{type: schema35.properties.consensus.properties.handover.properties.drain_delay.type},message:"must be number,string",schema:schema35.properties.consensus.properties.handover.properties.drain_delay.type,parentSchema:schema35.properties.consensus.properties.handover.properties.drain_delay,data:data34}];
return false;
}
if(errors === _errs72){
if((typeof data34 == "number") && (isFinite(data34))){
if(data34 > 86400 || isNaN(data34)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/drain_delay",schemaPath:"#/properties/consensus/properties/handover/properties/drain_delay/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.handover.properties.drain_delay,data:data34}];
return false;
}
else {
if(data34 < 0 || isNaN(data34)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/drain_delay",schemaPath:"#/properties/consensus/properties/handover/properties/drain_delay/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema35.properties.consensus.properties.handover.properties.drain_delay,data:data34}];
return false;
}
}
}
if(errors === _errs72){
if(typeof data34 === "string"){
if(!pattern51.test(data34)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/drain_delay",schemaPath:"#/properties/consensus/properties/handover/properties/drain_delay/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.handover.properties.drain_delay,data:data34}];
return false;
}
}
}
}
var valid5 = _errs72 === errors;
if(valid5){
let data35 = data31.stop_timeout;
const _errs74 = errors;
if((!(((typeof data35 == "number") && (!(data35 % 1) && !isNaN(data35))) && (isFinite(data35)))) && (typeof data35 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/stop_timeout",schemaPath:"#/properties/consensus/properties/handover/properties/stop_timeout/type",keyword:"type",params:{type: schema35.properties.consensus.properties.handover.properties.stop_timeout.type},message:"must be integer,string",schema:schema35.properties.consensus.properties.handover.properties.stop_timeout.type,parentSchema:schema35.properties.consensus.properties.handover.properties.stop_timeout,data:data35}];
return false;
}
if(errors === _errs74){
if((typeof data35 == "number") && (isFinite(data35))){
if(data35 > 3600 || isNaN(data35)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/stop_timeout",schemaPath:"#/properties/consensus/properties/handover/properties/stop_timeout/maximum",keyword:"maximum",params:{comparison: "<=", limit: 3600},message:"must be <= 3600",schema:3600,parentSchema:schema35.properties.consensus.properties.handover.properties.stop_timeout,data:data35}];
return false;
}
else {
if(data35 < 0 || isNaN(data35)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/stop_timeout",schemaPath:"#/properties/consensus/properties/handover/properties/stop_timeout/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema35.properties.consensus.properties.handover.properties.stop_timeout,data:data35}];
return false;
}
}
}
if(errors === _errs74){
if(typeof data35 === "string"){
if(!pattern51.test(data35)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/stop_timeout",schemaPath:"#/properties/consensus/properties/handover/properties/stop_timeout/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.handover.properties.stop_timeout,data:data35}];
return false;
}
}
}
}
var valid5 = _errs74 === errors;
if(valid5){
let data36 = data31.startup_wait;
const _errs76 = errors;
if((!((typeof data36 == "number") && (isFinite(data36)))) && (typeof data36 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/startup_wait",schemaPath:"#/properties/consensus/properties/handover/properties/startup_wait/type",keyword:"type",params:{type: schema35.properties.consensus.properties.handover.properties.startup_wait.type},message:"must be number,string",schema:schema35.properties.consensus.properties.handover.properties.startup_wait.type,parentSchema:schema35.properties.consensus.properties.handover.properties.startup_wait,data:data36}];
return false;
}
if(errors === _errs76){
if((typeof data36 == "number") && (isFinite(data36))){
if(data36 > 86400 || isNaN(data36)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/startup_wait",schemaPath:"#/properties/consensus/properties/handover/properties/startup_wait/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.handover.properties.startup_wait,data:data36}];
return false;
}
else {
if(data36 < 0 || isNaN(data36)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/startup_wait",schemaPath:"#/properties/consensus/properties/handover/properties/startup_wait/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema35.properties.consensus.properties.handover.properties.startup_wait,data:data36}];
return false;
}
}
}
if(errors === _errs76){
if(typeof data36 === "string"){
if(!pattern51.test(data36)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/startup_wait",schemaPath:"#/properties/consensus/properties/handover/properties/startup_wait/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.handover.properties.startup_wait,data:data36}];
return false;
}
}
}
}
var valid5 = _errs76 === errors;
if(valid5){
let data37 = data31.check_interval;
const _errs78 = errors;
if((!((typeof data37 == "number") && (isFinite(data37)))) && (typeof data37 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/check_interval",schemaPath:"#/properties/consensus/properties/handover/properties/check_interval/type",keyword:"type",params:{type: schema35.properties.consensus.properties.handover.properties.check_interval.type},message:"must be number,string",schema:schema35.properties.consensus.properties.handover.properties.check_interval.type,parentSchema:schema35.properties.consensus.properties.handover.properties.check_interval,data:data37}];
return false;
}
if(errors === _errs78){
if((typeof data37 == "number") && (isFinite(data37))){
if(data37 > 86400 || isNaN(data37)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/check_interval",schemaPath:"#/properties/consensus/properties/handover/properties/check_interval/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.handover.properties.check_interval,data:data37}];
return false;
}
else {
if(data37 < 0.05 || isNaN(data37)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/check_interval",schemaPath:"#/properties/consensus/properties/handover/properties/check_interval/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.05},message:"must be >= 0.05",schema:0.05,parentSchema:schema35.properties.consensus.properties.handover.properties.check_interval,data:data37}];
return false;
}
}
}
if(errors === _errs78){
if(typeof data37 === "string"){
if(!pattern51.test(data37)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/check_interval",schemaPath:"#/properties/consensus/properties/handover/properties/check_interval/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.handover.properties.check_interval,data:data37}];
return false;
}
}
}
}
var valid5 = _errs78 === errors;
if(valid5){
if(data31.network !== undefined){
let data38 = data31.network;
const _errs80 = errors;
if(errors === _errs80){
if(typeof data38 === "string"){
if(!pattern65.test(data38)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/network",schemaPath:"#/properties/consensus/properties/handover/properties/network/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$",parentSchema:schema35.properties.consensus.properties.handover.properties.network,data:data38}];
return false;
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/network",schemaPath:"#/properties/consensus/properties/handover/properties/network/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.handover.properties.network.type,parentSchema:schema35.properties.consensus.properties.handover.properties.network,data:data38}];
return false;
}
}
var valid5 = _errs80 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data31.allowed_host_paths !== undefined){
let data39 = data31.allowed_host_paths;
const _errs82 = errors;
if(errors === _errs82){
if(Array.isArray(data39)){
if(data39.length > 256){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_host_paths",schemaPath:"#/properties/consensus/properties/handover/properties/allowed_host_paths/maxItems",keyword:"maxItems",params:{limit: 256},message:"must NOT have more than 256 items",schema:256,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_host_paths,data:data39}];
return false;
}
else {
var valid6 = true;
const len0 = data39.length;
for(let i0=0; i0<len0; i0++){
let data40 = data39[i0];
const _errs84 = errors;
if(errors === _errs84){
if(typeof data40 === "string"){
if(data40.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_host_paths/" + i0,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_host_paths/items/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_host_paths.items,data:data40}];
return false;
}
else {
if(!pattern81.test(data40)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_host_paths/" + i0,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_host_paths/items/pattern",keyword:"pattern",params:{pattern: "^/[^:]*(:ro)?$"},message:"must match pattern \""+"^/[^:]*(:ro)?$"+"\"",schema:"^/[^:]*(:ro)?$",parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_host_paths.items,data:data40}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_host_paths/" + i0,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_host_paths/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.handover.properties.allowed_host_paths.items.type,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_host_paths.items,data:data40}];
return false;
}
}
var valid6 = _errs84 === errors;
if(!valid6){
break;
}
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_host_paths",schemaPath:"#/properties/consensus/properties/handover/properties/allowed_host_paths/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema35.properties.consensus.properties.handover.properties.allowed_host_paths.type,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_host_paths,data:data39}];
return false;
}
}
var valid5 = _errs82 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data31.allowed_volumes !== undefined){
let data41 = data31.allowed_volumes;
const _errs86 = errors;
if(errors === _errs86){
if(Array.isArray(data41)){
if(data41.length > 256){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_volumes",schemaPath:"#/properties/consensus/properties/handover/properties/allowed_volumes/maxItems",keyword:"maxItems",params:{limit: 256},message:"must NOT have more than 256 items",schema:256,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_volumes,data:data41}];
return false;
}
else {
var valid7 = true;
const len1 = data41.length;
for(let i1=0; i1<len1; i1++){
let data42 = data41[i1];
const _errs88 = errors;
if(errors === _errs88){
if(typeof data42 === "string"){
if(data42.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_volumes/" + i1,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_volumes/items/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_volumes.items,data:data42}];
return false;
}
else {
if(!pattern82.test(data42)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_volumes/" + i1,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_volumes/items/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9._*-]+$"},message:"must match pattern \""+"^[A-Za-z0-9._*-]+$"+"\"",schema:"^[A-Za-z0-9._*-]+$",parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_volumes.items,data:data42}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_volumes/" + i1,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_volumes/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.handover.properties.allowed_volumes.items.type,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_volumes.items,data:data42}];
return false;
}
}
var valid7 = _errs88 === errors;
if(!valid7){
break;
}
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_volumes",schemaPath:"#/properties/consensus/properties/handover/properties/allowed_volumes/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema35.properties.consensus.properties.handover.properties.allowed_volumes.type,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_volumes,data:data41}];
return false;
}
}
var valid5 = _errs86 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data31.allowed_labels !== undefined){
let data43 = data31.allowed_labels;
const _errs90 = errors;
if(errors === _errs90){
if(Array.isArray(data43)){
if(data43.length > 256){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_labels",schemaPath:"#/properties/consensus/properties/handover/properties/allowed_labels/maxItems",keyword:"maxItems",params:{limit: 256},message:"must NOT have more than 256 items",schema:256,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_labels,data:data43}];
return false;
}
else {
var valid8 = true;
const len2 = data43.length;
for(let i2=0; i2<len2; i2++){
let data44 = data43[i2];
const _errs92 = errors;
if(errors === _errs92){
if(typeof data44 === "string"){
if(data44.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_labels/" + i2,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_labels/items/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_labels.items,data:data44}];
return false;
}
else {
if(!pattern83.test(data44)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_labels/" + i2,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_labels/items/pattern",keyword:"pattern",params:{pattern: "^\\S+$"},message:"must match pattern \""+"^\\S+$"+"\"",schema:"^\\S+$",parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_labels.items,data:data44}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_labels/" + i2,schemaPath:"#/properties/consensus/properties/handover/properties/allowed_labels/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.handover.properties.allowed_labels.items.type,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_labels.items,data:data44}];
return false;
}
}
var valid8 = _errs92 === errors;
if(!valid8){
break;
}
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/allowed_labels",schemaPath:"#/properties/consensus/properties/handover/properties/allowed_labels/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema35.properties.consensus.properties.handover.properties.allowed_labels.type,parentSchema:schema35.properties.consensus.properties.handover.properties.allowed_labels,data:data43}];
return false;
}
}
var valid5 = _errs90 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data31.max_memory !== undefined){
let data45 = data31.max_memory;
const _errs94 = errors;
if((!(((typeof data45 == "number") && (!(data45 % 1) && !isNaN(data45))) && (isFinite(data45)))) && (typeof data45 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_memory",schemaPath:"#/properties/consensus/properties/handover/properties/max_memory/type",keyword:"type",params:{type: schema35.properties.consensus.properties.handover.properties.max_memory.type},message:"must be integer,string",schema:schema35.properties.consensus.properties.handover.properties.max_memory.type,parentSchema:schema35.properties.consensus.properties.handover.properties.max_memory,data:data45}];
return false;
}
if(errors === _errs94){
if((typeof data45 == "number") && (isFinite(data45))){
if(data45 > 9007199254740991 || isNaN(data45)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_memory",schemaPath:"#/properties/consensus/properties/handover/properties/max_memory/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema35.properties.consensus.properties.handover.properties.max_memory,data:data45}];
return false;
}
else {
if(data45 < 6291456 || isNaN(data45)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_memory",schemaPath:"#/properties/consensus/properties/handover/properties/max_memory/minimum",keyword:"minimum",params:{comparison: ">=", limit: 6291456},message:"must be >= 6291456",schema:6291456,parentSchema:schema35.properties.consensus.properties.handover.properties.max_memory,data:data45}];
return false;
}
}
}
if(errors === _errs94){
if(typeof data45 === "string"){
if(!pattern84.test(data45)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_memory",schemaPath:"#/properties/consensus/properties/handover/properties/max_memory/pattern",keyword:"pattern",params:{pattern: "^[0-9]{1,15}(\\.[0-9]{1,3})? ?([kmgt]|[KMGT]iB)$"},message:"must match pattern \""+"^[0-9]{1,15}(\\.[0-9]{1,3})? ?([kmgt]|[KMGT]iB)$"+"\"",schema:"^[0-9]{1,15}(\\.[0-9]{1,3})? ?([kmgt]|[KMGT]iB)$",parentSchema:schema35.properties.consensus.properties.handover.properties.max_memory,data:data45}];
return false;
}
}
}
}
var valid5 = _errs94 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data31.max_cpus !== undefined){
let data46 = data31.max_cpus;
const _errs96 = errors;
if(errors === _errs96){
if((typeof data46 == "number") && (isFinite(data46))){
if(data46 > 4096 || isNaN(data46)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_cpus",schemaPath:"#/properties/consensus/properties/handover/properties/max_cpus/maximum",keyword:"maximum",params:{comparison: "<=", limit: 4096},message:"must be <= 4096",schema:4096,parentSchema:schema35.properties.consensus.properties.handover.properties.max_cpus,data:data46}];
return false;
}
else {
if(data46 < 0.01 || isNaN(data46)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_cpus",schemaPath:"#/properties/consensus/properties/handover/properties/max_cpus/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.01},message:"must be >= 0.01",schema:0.01,parentSchema:schema35.properties.consensus.properties.handover.properties.max_cpus,data:data46}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_cpus",schemaPath:"#/properties/consensus/properties/handover/properties/max_cpus/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema35.properties.consensus.properties.handover.properties.max_cpus.type,parentSchema:schema35.properties.consensus.properties.handover.properties.max_cpus,data:data46}];
return false;
}
}
var valid5 = _errs96 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data31.max_pids !== undefined){
let data47 = data31.max_pids;
const _errs98 = errors;
if(!(((typeof data47 == "number") && (!(data47 % 1) && !isNaN(data47))) && (isFinite(data47)))){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_pids",schemaPath:"#/properties/consensus/properties/handover/properties/max_pids/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema35.properties.consensus.properties.handover.properties.max_pids.type,parentSchema:schema35.properties.consensus.properties.handover.properties.max_pids,data:data47}];
return false;
}
if(errors === _errs98){
if((typeof data47 == "number") && (isFinite(data47))){
if(data47 > 4194304 || isNaN(data47)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_pids",schemaPath:"#/properties/consensus/properties/handover/properties/max_pids/maximum",keyword:"maximum",params:{comparison: "<=", limit: 4194304},message:"must be <= 4194304",schema:4194304,parentSchema:schema35.properties.consensus.properties.handover.properties.max_pids,data:data47}];
return false;
}
else {
if(data47 < 1 || isNaN(data47)){
validate87.errors = [{instancePath:instancePath+"/consensus/handover/max_pids",schemaPath:"#/properties/consensus/properties/handover/properties/max_pids/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema35.properties.consensus.properties.handover.properties.max_pids,data:data47}];
return false;
}
}
}
}
var valid5 = _errs98 === errors;
}
else {
var valid5 = true;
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
validate87.errors = [{instancePath:instancePath+"/consensus/handover",schemaPath:"#/properties/consensus/properties/handover/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.properties.consensus.properties.handover.type,parentSchema:schema35.properties.consensus.properties.handover,data:data31}];
return false;
}
}
var valid1 = _errs66 === errors;
if(valid1){
let data48 = data0.forge;
const _errs100 = errors;
if(errors === _errs100){
if(data48 && typeof data48 == "object" && !Array.isArray(data48)){
if(data48.timeout === undefined){
data48.timeout = 5;
}
if(data48.listen === undefined){
data48.listen = "127.0.0.1:7879";
}
const _errs102 = errors;
for(const key5 in data48){
if(!(((((((key5 === "url") || (key5 === "ca")) || (key5 === "timeout")) || (key5 === "listen")) || (key5 === "data_dir")) || (key5 === "tls_cert")) || (key5 === "tls_key"))){
validate87.errors = [{instancePath:instancePath+"/consensus/forge",schemaPath:"#/properties/consensus/properties/forge/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key5},message:"must NOT have additional properties",schema:false,parentSchema:schema35.properties.consensus.properties.forge,data:data48}];
return false;
break;
}
}
if(_errs102 === errors){
if(data48.url !== undefined){
let data49 = data48.url;
const _errs103 = errors;
if(errors === _errs103){
if(typeof data49 === "string"){
if(data49.length > 512){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/url",schemaPath:"#/properties/consensus/properties/forge/properties/url/maxLength",keyword:"maxLength",params:{limit: 512},message:"must NOT have more than 512 characters",schema:512,parentSchema:schema35.properties.consensus.properties.forge.properties.url,data:data49}];
return false;
}
else {
if(!pattern85.test(data49)){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/url",schemaPath:"#/properties/consensus/properties/forge/properties/url/pattern",keyword:"pattern",params:{pattern: "^(dominion|https?)://[^\\s/?#@]+(/[^\\s?#]*)?$"},message:"must match pattern \""+"^(dominion|https?)://[^\\s/?#@]+(/[^\\s?#]*)?$"+"\"",schema:"^(dominion|https?)://[^\\s/?#@]+(/[^\\s?#]*)?$",parentSchema:schema35.properties.consensus.properties.forge.properties.url,data:data49}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/forge/url",schemaPath:"#/properties/consensus/properties/forge/properties/url/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.forge.properties.url.type,parentSchema:schema35.properties.consensus.properties.forge.properties.url,data:data49}];
return false;
}
}
var valid9 = _errs103 === errors;
}
else {
var valid9 = true;
}
if(valid9){
if(data48.ca !== undefined){
let data50 = data48.ca;
const _errs105 = errors;
if(errors === _errs105){
if(typeof data50 === "string"){
if(data50.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/ca",schemaPath:"#/properties/consensus/properties/forge/properties/ca/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.forge.properties.ca,data:data50}];
return false;
}
else {
if(data50.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/ca",schemaPath:"#/properties/consensus/properties/forge/properties/ca/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.forge.properties.ca,data:data50}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/forge/ca",schemaPath:"#/properties/consensus/properties/forge/properties/ca/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.forge.properties.ca.type,parentSchema:schema35.properties.consensus.properties.forge.properties.ca,data:data50}];
return false;
}
}
var valid9 = _errs105 === errors;
}
else {
var valid9 = true;
}
if(valid9){
let data51 = data48.timeout;
const _errs107 = errors;
if((!((typeof data51 == "number") && (isFinite(data51)))) && (typeof data51 !== "string")){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/timeout",schemaPath:"#/properties/consensus/properties/forge/properties/timeout/type",keyword:"type",params:{type: schema35.properties.consensus.properties.forge.properties.timeout.type},message:"must be number,string",schema:schema35.properties.consensus.properties.forge.properties.timeout.type,parentSchema:schema35.properties.consensus.properties.forge.properties.timeout,data:data51}];
return false;
}
if(errors === _errs107){
if((typeof data51 == "number") && (isFinite(data51))){
if(data51 > 86400 || isNaN(data51)){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/timeout",schemaPath:"#/properties/consensus/properties/forge/properties/timeout/maximum",keyword:"maximum",params:{comparison: "<=", limit: 86400},message:"must be <= 86400",schema:86400,parentSchema:schema35.properties.consensus.properties.forge.properties.timeout,data:data51}];
return false;
}
else {
if(data51 < 0.05 || isNaN(data51)){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/timeout",schemaPath:"#/properties/consensus/properties/forge/properties/timeout/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0.05},message:"must be >= 0.05",schema:0.05,parentSchema:schema35.properties.consensus.properties.forge.properties.timeout,data:data51}];
return false;
}
}
}
if(errors === _errs107){
if(typeof data51 === "string"){
if(!pattern51.test(data51)){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/timeout",schemaPath:"#/properties/consensus/properties/forge/properties/timeout/pattern",keyword:"pattern",params:{pattern: "^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"},message:"must match pattern \""+"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$"+"\"",schema:"^([0-9]{1,9}(\\.[0-9]{1,9})? ?(ms|s|m|h|d))+$",parentSchema:schema35.properties.consensus.properties.forge.properties.timeout,data:data51}];
return false;
}
}
}
}
var valid9 = _errs107 === errors;
if(valid9){
let data52 = data48.listen;
const _errs109 = errors;
if(errors === _errs109){
if(typeof data52 === "string"){
if(!pattern74.test(data52)){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/listen",schemaPath:"#/properties/consensus/properties/forge/properties/listen/pattern",keyword:"pattern",params:{pattern: "^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$"},message:"must match pattern \""+"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$"+"\"",schema:"^(\\[[0-9A-Fa-f:.]+\\]|[^\\s:/\\[\\]]{1,253}):([0-9]{1,4}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$",parentSchema:schema35.properties.consensus.properties.forge.properties.listen,data:data52}];
return false;
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/forge/listen",schemaPath:"#/properties/consensus/properties/forge/properties/listen/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.forge.properties.listen.type,parentSchema:schema35.properties.consensus.properties.forge.properties.listen,data:data52}];
return false;
}
}
var valid9 = _errs109 === errors;
if(valid9){
if(data48.data_dir !== undefined){
let data53 = data48.data_dir;
const _errs111 = errors;
if(errors === _errs111){
if(typeof data53 === "string"){
if(data53.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/data_dir",schemaPath:"#/properties/consensus/properties/forge/properties/data_dir/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.forge.properties.data_dir,data:data53}];
return false;
}
else {
if(data53.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/data_dir",schemaPath:"#/properties/consensus/properties/forge/properties/data_dir/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.forge.properties.data_dir,data:data53}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/forge/data_dir",schemaPath:"#/properties/consensus/properties/forge/properties/data_dir/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.forge.properties.data_dir.type,parentSchema:schema35.properties.consensus.properties.forge.properties.data_dir,data:data53}];
return false;
}
}
var valid9 = _errs111 === errors;
}
else {
var valid9 = true;
}
if(valid9){
if(data48.tls_cert !== undefined){
let data54 = data48.tls_cert;
const _errs113 = errors;
if(errors === _errs113){
if(typeof data54 === "string"){
if(data54.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/tls_cert",schemaPath:"#/properties/consensus/properties/forge/properties/tls_cert/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.forge.properties.tls_cert,data:data54}];
return false;
}
else {
if(data54.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/tls_cert",schemaPath:"#/properties/consensus/properties/forge/properties/tls_cert/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.forge.properties.tls_cert,data:data54}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/forge/tls_cert",schemaPath:"#/properties/consensus/properties/forge/properties/tls_cert/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.forge.properties.tls_cert.type,parentSchema:schema35.properties.consensus.properties.forge.properties.tls_cert,data:data54}];
return false;
}
}
var valid9 = _errs113 === errors;
}
else {
var valid9 = true;
}
if(valid9){
if(data48.tls_key !== undefined){
let data55 = data48.tls_key;
const _errs115 = errors;
if(errors === _errs115){
if(typeof data55 === "string"){
if(data55.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/tls_key",schemaPath:"#/properties/consensus/properties/forge/properties/tls_key/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.forge.properties.tls_key,data:data55}];
return false;
}
else {
if(data55.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/forge/tls_key",schemaPath:"#/properties/consensus/properties/forge/properties/tls_key/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.forge.properties.tls_key,data:data55}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/forge/tls_key",schemaPath:"#/properties/consensus/properties/forge/properties/tls_key/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.forge.properties.tls_key.type,parentSchema:schema35.properties.consensus.properties.forge.properties.tls_key,data:data55}];
return false;
}
}
var valid9 = _errs115 === errors;
}
else {
var valid9 = true;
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
validate87.errors = [{instancePath:instancePath+"/consensus/forge",schemaPath:"#/properties/consensus/properties/forge/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.properties.consensus.properties.forge.type,parentSchema:schema35.properties.consensus.properties.forge,data:data48}];
return false;
}
}
var valid1 = _errs100 === errors;
if(valid1){
if(data0.ledger_forward !== undefined){
let data56 = data0.ledger_forward;
const _errs117 = errors;
if(typeof data56 !== "boolean"){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger_forward",schemaPath:"#/properties/consensus/properties/ledger_forward/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema35.properties.consensus.properties.ledger_forward.type,parentSchema:schema35.properties.consensus.properties.ledger_forward,data:data56}];
return false;
}
var valid1 = _errs117 === errors;
}
else {
var valid1 = true;
}
if(valid1){
let data57 = data0.ledger;
const _errs119 = errors;
if(errors === _errs119){
if(data57 && typeof data57 == "object" && !Array.isArray(data57)){
const _errs121 = errors;
for(const key6 in data57){
if(!(((key6 === "url") || (key6 === "token_file")) || (key6 === "ca"))){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger",schemaPath:"#/properties/consensus/properties/ledger/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key6},message:"must NOT have additional properties",schema:false,parentSchema:schema35.properties.consensus.properties.ledger,data:data57}];
return false;
break;
}
}
if(_errs121 === errors){
if(data57.url !== undefined){
let data58 = data57.url;
const _errs122 = errors;
if(errors === _errs122){
if(typeof data58 === "string"){
if(data58.length > 512){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/url",schemaPath:"#/properties/consensus/properties/ledger/properties/url/maxLength",keyword:"maxLength",params:{limit: 512},message:"must NOT have more than 512 characters",schema:512,parentSchema:schema35.properties.consensus.properties.ledger.properties.url,data:data58}];
return false;
}
else {
if(!pattern88.test(data58)){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/url",schemaPath:"#/properties/consensus/properties/ledger/properties/url/pattern",keyword:"pattern",params:{pattern: "^(https?)://[^\\s/?#@]+(/[^\\s#]*)?$"},message:"must match pattern \""+"^(https?)://[^\\s/?#@]+(/[^\\s#]*)?$"+"\"",schema:"^(https?)://[^\\s/?#@]+(/[^\\s#]*)?$",parentSchema:schema35.properties.consensus.properties.ledger.properties.url,data:data58}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/url",schemaPath:"#/properties/consensus/properties/ledger/properties/url/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.ledger.properties.url.type,parentSchema:schema35.properties.consensus.properties.ledger.properties.url,data:data58}];
return false;
}
}
var valid10 = _errs122 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data57.token_file !== undefined){
let data59 = data57.token_file;
const _errs124 = errors;
if(errors === _errs124){
if(typeof data59 === "string"){
if(data59.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/token_file",schemaPath:"#/properties/consensus/properties/ledger/properties/token_file/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.ledger.properties.token_file,data:data59}];
return false;
}
else {
if(data59.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/token_file",schemaPath:"#/properties/consensus/properties/ledger/properties/token_file/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.ledger.properties.token_file,data:data59}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/token_file",schemaPath:"#/properties/consensus/properties/ledger/properties/token_file/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.ledger.properties.token_file.type,parentSchema:schema35.properties.consensus.properties.ledger.properties.token_file,data:data59}];
return false;
}
}
var valid10 = _errs124 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data57.ca !== undefined){
let data60 = data57.ca;
const _errs126 = errors;
if(errors === _errs126){
if(typeof data60 === "string"){
if(data60.length > 4096){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/ca",schemaPath:"#/properties/consensus/properties/ledger/properties/ca/maxLength",keyword:"maxLength",params:{limit: 4096},message:"must NOT have more than 4096 characters",schema:4096,parentSchema:schema35.properties.consensus.properties.ledger.properties.ca,data:data60}];
return false;
}
else {
if(data60.length < 1){
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/ca",schemaPath:"#/properties/consensus/properties/ledger/properties/ca/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema35.properties.consensus.properties.ledger.properties.ca,data:data60}];
return false;
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/ledger/ca",schemaPath:"#/properties/consensus/properties/ledger/properties/ca/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema35.properties.consensus.properties.ledger.properties.ca.type,parentSchema:schema35.properties.consensus.properties.ledger.properties.ca,data:data60}];
return false;
}
}
var valid10 = _errs126 === errors;
}
else {
var valid10 = true;
}
}
}
}
}
else {
validate87.errors = [{instancePath:instancePath+"/consensus/ledger",schemaPath:"#/properties/consensus/properties/ledger/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.properties.consensus.properties.ledger.type,parentSchema:schema35.properties.consensus.properties.ledger,data:data57}];
return false;
}
}
var valid1 = _errs119 === errors;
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
validate87.errors = [{instancePath:instancePath+"/consensus",schemaPath:"#/properties/consensus/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.properties.consensus.type,parentSchema:schema35.properties.consensus,data:data0}];
return false;
}
}
}
else {
validate87.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema35.type,parentSchema:schema35,data}];
return false;
}
}
validate87.errors = vErrors;
return errors === 0;
}
validate87.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};

return { 'federation-configuration': validate87 };
})();
