// Generated from schemas/ by compile-validators.ts; do not edit.
/* oxlint-disable */
// oxfmt-ignore
export const VENDOR_VALIDATORS = (() => {

const schema39 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/access-table.schema.json","title":"access-table","description":"access.json: the lowest tier that includes each package.","type":"object","required":["schemaVersion","kind","packages"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"access"},"packages":{"type":"object","maxProperties":1024,"propertyNames":{"pattern":"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"},"additionalProperties":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."}}},"additionalProperties":false};
const pattern8 = new RegExp("^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$", "u");

function validate95(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/access-table.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate95.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.packages === undefined) && (missing0 = "packages"))){
validate95.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema39.required,parentSchema:schema39,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "packages"))){
validate95.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema39,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate95.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema39.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("access" !== data1){
validate95.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "access"},message:"must be equal to constant",schema:"access",parentSchema:schema39.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.packages !== undefined){
let data2 = data.packages;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
if(Object.keys(data2).length > 1024){
validate95.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/maxProperties",keyword:"maxProperties",params:{limit: 1024},message:"must NOT have more than 1024 properties",schema:1024,parentSchema:schema39.properties.packages,data:data2}];
return false;
}
else {
for(const key1 in data2){
const _errs6 = errors;
if(typeof key1 === "string"){
if(!pattern8.test(key1)){
const err0 = {instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/propertyNames/pattern",keyword:"pattern",params:{pattern: "^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"},message:"must match pattern \""+"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"+"\"",schema:"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$",parentSchema:schema39.properties.packages.propertyNames,data:key1,propertyName:key1};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
var valid1 = _errs6 === errors;
if(!valid1){
const err1 = {instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/propertyNames",keyword:"propertyNames",params:{propertyName: key1},message:"property name must be valid",schema:schema39.properties.packages.propertyNames,parentSchema:schema39.properties.packages,data:data2};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
validate95.errors = vErrors;
return false;
break;
}
}
if(valid1){
for(const key2 in data2){
let data3 = data2[key2];
const _errs8 = errors;
if(!(((((((data3 === "core") || (data3 === "basic")) || (data3 === "pro")) || (data3 === "advanced")) || (data3 === "qm-venture")) || (data3 === "qm-campaign")) || (data3 === "qm-imperium"))){
validate95.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/enum",keyword:"enum",params:{allowedValues: schema39.properties.packages.additionalProperties.enum},message:"must be equal to one of the allowed values",schema:schema39.properties.packages.additionalProperties.enum,parentSchema:schema39.properties.packages.additionalProperties,data:data3}];
return false;
}
var valid2 = _errs8 === errors;
if(!valid2){
break;
}
}
}
}
}
else {
validate95.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema39.properties.packages.type,parentSchema:schema39.properties.packages,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
else {
validate95.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema39.type,parentSchema:schema39,data}];
return false;
}
}
validate95.errors = vErrors;
return errors === 0;
}
validate95.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema40 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/capability-matrix.schema.json","title":"capability-matrix","description":"The capabilities of each mechanism.","type":"object","required":["schemaVersion","kind","mechanisms"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"capability-matrix"},"mechanisms":{"type":"object","propertyNames":{"pattern":"^[a-z][a-z0-9-]{0,63}$"},"additionalProperties":{"type":"object","required":["faults","tolerates","timing","finality","leader","linearizable","weights"],"properties":{"faults":{"enum":["crash","byzantine"]},"tolerates":{"enum":["any","under-half","under-third","none"]},"timing":{"enum":["asynchronous","partially-synchronous","synchronous-slots"]},"finality":{"enum":["immediate","economic","stable-cut","epsilon","none"]},"leader":{"type":"boolean"},"linearizable":{"type":"boolean"},"weights":{"type":"boolean"}},"additionalProperties":false}}},"additionalProperties":false};
const pattern10 = new RegExp("^[a-z][a-z0-9-]{0,63}$", "u");

function validate96(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/capability-matrix.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate96.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.mechanisms === undefined) && (missing0 = "mechanisms"))){
validate96.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema40.required,parentSchema:schema40,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "mechanisms"))){
validate96.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema40,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate96.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema40.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("capability-matrix" !== data1){
validate96.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "capability-matrix"},message:"must be equal to constant",schema:"capability-matrix",parentSchema:schema40.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.mechanisms !== undefined){
let data2 = data.mechanisms;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
for(const key1 in data2){
const _errs6 = errors;
if(typeof key1 === "string"){
if(!pattern10.test(key1)){
const err0 = {instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema40.properties.mechanisms.propertyNames,data:key1,propertyName:key1};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
var valid1 = _errs6 === errors;
if(!valid1){
const err1 = {instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/propertyNames",keyword:"propertyNames",params:{propertyName: key1},message:"property name must be valid",schema:schema40.properties.mechanisms.propertyNames,parentSchema:schema40.properties.mechanisms,data:data2};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
validate96.errors = vErrors;
return false;
break;
}
}
if(valid1){
for(const key2 in data2){
let data3 = data2[key2];
const _errs8 = errors;
if(errors === _errs8){
if(data3 && typeof data3 == "object" && !Array.isArray(data3)){
let missing1;
if((((((((data3.faults === undefined) && (missing1 = "faults")) || ((data3.tolerates === undefined) && (missing1 = "tolerates"))) || ((data3.timing === undefined) && (missing1 = "timing"))) || ((data3.finality === undefined) && (missing1 = "finality"))) || ((data3.leader === undefined) && (missing1 = "leader"))) || ((data3.linearizable === undefined) && (missing1 = "linearizable"))) || ((data3.weights === undefined) && (missing1 = "weights"))){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/mechanisms/additionalProperties/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema40.properties.mechanisms.additionalProperties.required,parentSchema:schema40.properties.mechanisms.additionalProperties,data:data3}];
return false;
}
else {
const _errs10 = errors;
for(const key3 in data3){
if(!(((((((key3 === "faults") || (key3 === "tolerates")) || (key3 === "timing")) || (key3 === "finality")) || (key3 === "leader")) || (key3 === "linearizable")) || (key3 === "weights"))){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/mechanisms/additionalProperties/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema40.properties.mechanisms.additionalProperties,data:data3}];
return false;
break;
}
}
if(_errs10 === errors){
if(data3.faults !== undefined){
let data4 = data3.faults;
const _errs11 = errors;
if(!((data4 === "crash") || (data4 === "byzantine"))){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/faults",schemaPath:"#/properties/mechanisms/additionalProperties/properties/faults/enum",keyword:"enum",params:{allowedValues: schema40.properties.mechanisms.additionalProperties.properties.faults.enum},message:"must be equal to one of the allowed values",schema:schema40.properties.mechanisms.additionalProperties.properties.faults.enum,parentSchema:schema40.properties.mechanisms.additionalProperties.properties.faults,data:data4}];
return false;
}
var valid3 = _errs11 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data3.tolerates !== undefined){
let data5 = data3.tolerates;
const _errs12 = errors;
if(!((((data5 === "any") || (data5 === "under-half")) || (data5 === "under-third")) || (data5 === "none"))){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/tolerates",schemaPath:"#/properties/mechanisms/additionalProperties/properties/tolerates/enum",keyword:"enum",params:{allowedValues: schema40.properties.mechanisms.additionalProperties.properties.tolerates.enum},message:"must be equal to one of the allowed values",schema:schema40.properties.mechanisms.additionalProperties.properties.tolerates.enum,parentSchema:schema40.properties.mechanisms.additionalProperties.properties.tolerates,data:data5}];
return false;
}
var valid3 = _errs12 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data3.timing !== undefined){
let data6 = data3.timing;
const _errs13 = errors;
if(!(((data6 === "asynchronous") || (data6 === "partially-synchronous")) || (data6 === "synchronous-slots"))){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/timing",schemaPath:"#/properties/mechanisms/additionalProperties/properties/timing/enum",keyword:"enum",params:{allowedValues: schema40.properties.mechanisms.additionalProperties.properties.timing.enum},message:"must be equal to one of the allowed values",schema:schema40.properties.mechanisms.additionalProperties.properties.timing.enum,parentSchema:schema40.properties.mechanisms.additionalProperties.properties.timing,data:data6}];
return false;
}
var valid3 = _errs13 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data3.finality !== undefined){
let data7 = data3.finality;
const _errs14 = errors;
if(!(((((data7 === "immediate") || (data7 === "economic")) || (data7 === "stable-cut")) || (data7 === "epsilon")) || (data7 === "none"))){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/finality",schemaPath:"#/properties/mechanisms/additionalProperties/properties/finality/enum",keyword:"enum",params:{allowedValues: schema40.properties.mechanisms.additionalProperties.properties.finality.enum},message:"must be equal to one of the allowed values",schema:schema40.properties.mechanisms.additionalProperties.properties.finality.enum,parentSchema:schema40.properties.mechanisms.additionalProperties.properties.finality,data:data7}];
return false;
}
var valid3 = _errs14 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data3.leader !== undefined){
let data8 = data3.leader;
const _errs15 = errors;
if(typeof data8 !== "boolean"){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/leader",schemaPath:"#/properties/mechanisms/additionalProperties/properties/leader/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema40.properties.mechanisms.additionalProperties.properties.leader.type,parentSchema:schema40.properties.mechanisms.additionalProperties.properties.leader,data:data8}];
return false;
}
var valid3 = _errs15 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data3.linearizable !== undefined){
let data9 = data3.linearizable;
const _errs17 = errors;
if(typeof data9 !== "boolean"){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/linearizable",schemaPath:"#/properties/mechanisms/additionalProperties/properties/linearizable/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema40.properties.mechanisms.additionalProperties.properties.linearizable.type,parentSchema:schema40.properties.mechanisms.additionalProperties.properties.linearizable,data:data9}];
return false;
}
var valid3 = _errs17 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data3.weights !== undefined){
let data10 = data3.weights;
const _errs19 = errors;
if(typeof data10 !== "boolean"){
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/weights",schemaPath:"#/properties/mechanisms/additionalProperties/properties/weights/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema40.properties.mechanisms.additionalProperties.properties.weights.type,parentSchema:schema40.properties.mechanisms.additionalProperties.properties.weights,data:data10}];
return false;
}
var valid3 = _errs19 === errors;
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
}
}
}
else {
validate96.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/mechanisms/additionalProperties/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema40.properties.mechanisms.additionalProperties.type,parentSchema:schema40.properties.mechanisms.additionalProperties,data:data3}];
return false;
}
}
var valid2 = _errs8 === errors;
if(!valid2){
break;
}
}
}
}
else {
validate96.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema40.properties.mechanisms.type,parentSchema:schema40.properties.mechanisms,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
else {
validate96.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema40.type,parentSchema:schema40,data}];
return false;
}
}
validate96.errors = vErrors;
return errors === 0;
}
validate96.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema41 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/catalog-entry.schema.json","title":"catalog-entry","description":"The tier, capabilities, resources and default configuration of a vendor's own mechanism.","type":"object","required":["schemaVersion","kind","id","title","guarantee","weight","firstTier","capabilities","profile","defaults"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"catalog-entry"},"id":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"A mechanism ID."},"title":{"type":"string","minLength":1,"maxLength":100},"guarantee":{"enum":["total-order","register","causal","convergent","approximate"]},"weight":{"enum":["lightweight","light","moderate","heavy","very-heavy"]},"firstTier":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."},"capabilities":{"type":"object","required":["faults","tolerates","timing","finality","leader","linearizable","weights"],"properties":{"faults":{"enum":["crash","byzantine"]},"tolerates":{"enum":["any","under-half","under-third","none"]},"timing":{"enum":["asynchronous","partially-synchronous","synchronous-slots"]},"finality":{"enum":["immediate","economic","stable-cut","epsilon","none"]},"leader":{"type":"boolean"},"linearizable":{"type":"boolean"},"weights":{"type":"boolean"}},"additionalProperties":false},"profile":{"type":"object","required":["cpuCores","memoryBytes","diskBytes","networkMbps","latencyMs","minNodes","maxNodes"],"properties":{"cpuCores":{"type":"number","exclusiveMinimum":0,"maximum":1024,"description":"A number of CPU cores."},"memoryBytes":{"type":"integer","minimum":1048576,"description":"A size in bytes."},"diskBytes":{"type":"integer","minimum":1048576,"description":"A size in bytes."},"networkMbps":{"type":"number","exclusiveMinimum":0,"description":"A bandwidth in Mbit/s."},"latencyMs":{"type":"number","exclusiveMinimum":0,"description":"The highest supported round-trip time between peers, in ms."},"minNodes":{"type":"integer","minimum":1},"maxNodes":{"type":"integer","minimum":0,"description":"0 means that the mechanism has no limit."}},"additionalProperties":false},"defaults":{"type":"object","maxProperties":64,"propertyNames":{"pattern":"^[a-z][A-Za-z0-9]{0,63}$"},"additionalProperties":{"type":["string","number","boolean"]},"description":"The configuration keys of the mechanism."}},"additionalProperties":false};
const func1 = Object.prototype.hasOwnProperty;
const pattern43 = new RegExp("^[a-z][A-Za-z0-9]{0,63}$", "u");

function validate97(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/catalog-entry.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate97.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((((((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.id === undefined) && (missing0 = "id"))) || ((data.title === undefined) && (missing0 = "title"))) || ((data.guarantee === undefined) && (missing0 = "guarantee"))) || ((data.weight === undefined) && (missing0 = "weight"))) || ((data.firstTier === undefined) && (missing0 = "firstTier"))) || ((data.capabilities === undefined) && (missing0 = "capabilities"))) || ((data.profile === undefined) && (missing0 = "profile"))) || ((data.defaults === undefined) && (missing0 = "defaults"))){
validate97.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema41.required,parentSchema:schema41,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(func1.call(schema41.properties, key0))){
validate97.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema41,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate97.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema41.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("catalog-entry" !== data1){
validate97.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "catalog-entry"},message:"must be equal to constant",schema:"catalog-entry",parentSchema:schema41.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.id !== undefined){
let data2 = data.id;
const _errs4 = errors;
if(errors === _errs4){
if(typeof data2 === "string"){
if(!pattern10.test(data2)){
validate97.errors = [{instancePath:instancePath+"/id",schemaPath:"#/properties/id/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema41.properties.id,data:data2}];
return false;
}
}
else {
validate97.errors = [{instancePath:instancePath+"/id",schemaPath:"#/properties/id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema41.properties.id.type,parentSchema:schema41.properties.id,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.title !== undefined){
let data3 = data.title;
const _errs6 = errors;
if(errors === _errs6){
if(typeof data3 === "string"){
if(data3.length > 100){
validate97.errors = [{instancePath:instancePath+"/title",schemaPath:"#/properties/title/maxLength",keyword:"maxLength",params:{limit: 100},message:"must NOT have more than 100 characters",schema:100,parentSchema:schema41.properties.title,data:data3}];
return false;
}
else {
if(data3.length < 1){
validate97.errors = [{instancePath:instancePath+"/title",schemaPath:"#/properties/title/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema41.properties.title,data:data3}];
return false;
}
}
}
else {
validate97.errors = [{instancePath:instancePath+"/title",schemaPath:"#/properties/title/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema41.properties.title.type,parentSchema:schema41.properties.title,data:data3}];
return false;
}
}
var valid0 = _errs6 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.guarantee !== undefined){
let data4 = data.guarantee;
const _errs8 = errors;
if(!(((((data4 === "total-order") || (data4 === "register")) || (data4 === "causal")) || (data4 === "convergent")) || (data4 === "approximate"))){
validate97.errors = [{instancePath:instancePath+"/guarantee",schemaPath:"#/properties/guarantee/enum",keyword:"enum",params:{allowedValues: schema41.properties.guarantee.enum},message:"must be equal to one of the allowed values",schema:schema41.properties.guarantee.enum,parentSchema:schema41.properties.guarantee,data:data4}];
return false;
}
var valid0 = _errs8 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.weight !== undefined){
let data5 = data.weight;
const _errs9 = errors;
if(!(((((data5 === "lightweight") || (data5 === "light")) || (data5 === "moderate")) || (data5 === "heavy")) || (data5 === "very-heavy"))){
validate97.errors = [{instancePath:instancePath+"/weight",schemaPath:"#/properties/weight/enum",keyword:"enum",params:{allowedValues: schema41.properties.weight.enum},message:"must be equal to one of the allowed values",schema:schema41.properties.weight.enum,parentSchema:schema41.properties.weight,data:data5}];
return false;
}
var valid0 = _errs9 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.firstTier !== undefined){
let data6 = data.firstTier;
const _errs10 = errors;
if(!(((((((data6 === "core") || (data6 === "basic")) || (data6 === "pro")) || (data6 === "advanced")) || (data6 === "qm-venture")) || (data6 === "qm-campaign")) || (data6 === "qm-imperium"))){
validate97.errors = [{instancePath:instancePath+"/firstTier",schemaPath:"#/properties/firstTier/enum",keyword:"enum",params:{allowedValues: schema41.properties.firstTier.enum},message:"must be equal to one of the allowed values",schema:schema41.properties.firstTier.enum,parentSchema:schema41.properties.firstTier,data:data6}];
return false;
}
var valid0 = _errs10 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.capabilities !== undefined){
let data7 = data.capabilities;
const _errs11 = errors;
if(errors === _errs11){
if(data7 && typeof data7 == "object" && !Array.isArray(data7)){
let missing1;
if((((((((data7.faults === undefined) && (missing1 = "faults")) || ((data7.tolerates === undefined) && (missing1 = "tolerates"))) || ((data7.timing === undefined) && (missing1 = "timing"))) || ((data7.finality === undefined) && (missing1 = "finality"))) || ((data7.leader === undefined) && (missing1 = "leader"))) || ((data7.linearizable === undefined) && (missing1 = "linearizable"))) || ((data7.weights === undefined) && (missing1 = "weights"))){
validate97.errors = [{instancePath:instancePath+"/capabilities",schemaPath:"#/properties/capabilities/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema41.properties.capabilities.required,parentSchema:schema41.properties.capabilities,data:data7}];
return false;
}
else {
const _errs13 = errors;
for(const key1 in data7){
if(!(((((((key1 === "faults") || (key1 === "tolerates")) || (key1 === "timing")) || (key1 === "finality")) || (key1 === "leader")) || (key1 === "linearizable")) || (key1 === "weights"))){
validate97.errors = [{instancePath:instancePath+"/capabilities",schemaPath:"#/properties/capabilities/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema41.properties.capabilities,data:data7}];
return false;
break;
}
}
if(_errs13 === errors){
if(data7.faults !== undefined){
let data8 = data7.faults;
const _errs14 = errors;
if(!((data8 === "crash") || (data8 === "byzantine"))){
validate97.errors = [{instancePath:instancePath+"/capabilities/faults",schemaPath:"#/properties/capabilities/properties/faults/enum",keyword:"enum",params:{allowedValues: schema41.properties.capabilities.properties.faults.enum},message:"must be equal to one of the allowed values",schema:schema41.properties.capabilities.properties.faults.enum,parentSchema:schema41.properties.capabilities.properties.faults,data:data8}];
return false;
}
var valid1 = _errs14 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data7.tolerates !== undefined){
let data9 = data7.tolerates;
const _errs15 = errors;
if(!((((data9 === "any") || (data9 === "under-half")) || (data9 === "under-third")) || (data9 === "none"))){
validate97.errors = [{instancePath:instancePath+"/capabilities/tolerates",schemaPath:"#/properties/capabilities/properties/tolerates/enum",keyword:"enum",params:{allowedValues: schema41.properties.capabilities.properties.tolerates.enum},message:"must be equal to one of the allowed values",schema:schema41.properties.capabilities.properties.tolerates.enum,parentSchema:schema41.properties.capabilities.properties.tolerates,data:data9}];
return false;
}
var valid1 = _errs15 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data7.timing !== undefined){
let data10 = data7.timing;
const _errs16 = errors;
if(!(((data10 === "asynchronous") || (data10 === "partially-synchronous")) || (data10 === "synchronous-slots"))){
validate97.errors = [{instancePath:instancePath+"/capabilities/timing",schemaPath:"#/properties/capabilities/properties/timing/enum",keyword:"enum",params:{allowedValues: schema41.properties.capabilities.properties.timing.enum},message:"must be equal to one of the allowed values",schema:schema41.properties.capabilities.properties.timing.enum,parentSchema:schema41.properties.capabilities.properties.timing,data:data10}];
return false;
}
var valid1 = _errs16 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data7.finality !== undefined){
let data11 = data7.finality;
const _errs17 = errors;
if(!(((((data11 === "immediate") || (data11 === "economic")) || (data11 === "stable-cut")) || (data11 === "epsilon")) || (data11 === "none"))){
validate97.errors = [{instancePath:instancePath+"/capabilities/finality",schemaPath:"#/properties/capabilities/properties/finality/enum",keyword:"enum",params:{allowedValues: schema41.properties.capabilities.properties.finality.enum},message:"must be equal to one of the allowed values",schema:schema41.properties.capabilities.properties.finality.enum,parentSchema:schema41.properties.capabilities.properties.finality,data:data11}];
return false;
}
var valid1 = _errs17 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data7.leader !== undefined){
let data12 = data7.leader;
const _errs18 = errors;
if(typeof data12 !== "boolean"){
validate97.errors = [{instancePath:instancePath+"/capabilities/leader",schemaPath:"#/properties/capabilities/properties/leader/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema41.properties.capabilities.properties.leader.type,parentSchema:schema41.properties.capabilities.properties.leader,data:data12}];
return false;
}
var valid1 = _errs18 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data7.linearizable !== undefined){
let data13 = data7.linearizable;
const _errs20 = errors;
if(typeof data13 !== "boolean"){
validate97.errors = [{instancePath:instancePath+"/capabilities/linearizable",schemaPath:"#/properties/capabilities/properties/linearizable/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema41.properties.capabilities.properties.linearizable.type,parentSchema:schema41.properties.capabilities.properties.linearizable,data:data13}];
return false;
}
var valid1 = _errs20 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data7.weights !== undefined){
let data14 = data7.weights;
const _errs22 = errors;
if(typeof data14 !== "boolean"){
validate97.errors = [{instancePath:instancePath+"/capabilities/weights",schemaPath:"#/properties/capabilities/properties/weights/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema41.properties.capabilities.properties.weights.type,parentSchema:schema41.properties.capabilities.properties.weights,data:data14}];
return false;
}
var valid1 = _errs22 === errors;
}
else {
var valid1 = true;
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
validate97.errors = [{instancePath:instancePath+"/capabilities",schemaPath:"#/properties/capabilities/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema41.properties.capabilities.type,parentSchema:schema41.properties.capabilities,data:data7}];
return false;
}
}
var valid0 = _errs11 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.profile !== undefined){
let data15 = data.profile;
const _errs24 = errors;
if(errors === _errs24){
if(data15 && typeof data15 == "object" && !Array.isArray(data15)){
let missing2;
if((((((((data15.cpuCores === undefined) && (missing2 = "cpuCores")) || ((data15.memoryBytes === undefined) && (missing2 = "memoryBytes"))) || ((data15.diskBytes === undefined) && (missing2 = "diskBytes"))) || ((data15.networkMbps === undefined) && (missing2 = "networkMbps"))) || ((data15.latencyMs === undefined) && (missing2 = "latencyMs"))) || ((data15.minNodes === undefined) && (missing2 = "minNodes"))) || ((data15.maxNodes === undefined) && (missing2 = "maxNodes"))){
validate97.errors = [{instancePath:instancePath+"/profile",schemaPath:"#/properties/profile/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema41.properties.profile.required,parentSchema:schema41.properties.profile,data:data15}];
return false;
}
else {
const _errs26 = errors;
for(const key2 in data15){
if(!(((((((key2 === "cpuCores") || (key2 === "memoryBytes")) || (key2 === "diskBytes")) || (key2 === "networkMbps")) || (key2 === "latencyMs")) || (key2 === "minNodes")) || (key2 === "maxNodes"))){
validate97.errors = [{instancePath:instancePath+"/profile",schemaPath:"#/properties/profile/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema41.properties.profile,data:data15}];
return false;
break;
}
}
if(_errs26 === errors){
if(data15.cpuCores !== undefined){
let data16 = data15.cpuCores;
const _errs27 = errors;
if(errors === _errs27){
if((typeof data16 == "number") && (isFinite(data16))){
if(data16 > 1024 || isNaN(data16)){
validate97.errors = [{instancePath:instancePath+"/profile/cpuCores",schemaPath:"#/properties/profile/properties/cpuCores/maximum",keyword:"maximum",params:{comparison: "<=", limit: 1024},message:"must be <= 1024",schema:1024,parentSchema:schema41.properties.profile.properties.cpuCores,data:data16}];
return false;
}
else {
if(data16 <= 0 || isNaN(data16)){
validate97.errors = [{instancePath:instancePath+"/profile/cpuCores",schemaPath:"#/properties/profile/properties/cpuCores/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema41.properties.profile.properties.cpuCores,data:data16}];
return false;
}
}
}
else {
validate97.errors = [{instancePath:instancePath+"/profile/cpuCores",schemaPath:"#/properties/profile/properties/cpuCores/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema41.properties.profile.properties.cpuCores.type,parentSchema:schema41.properties.profile.properties.cpuCores,data:data16}];
return false;
}
}
var valid2 = _errs27 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data15.memoryBytes !== undefined){
let data17 = data15.memoryBytes;
const _errs29 = errors;
if(!(((typeof data17 == "number") && (!(data17 % 1) && !isNaN(data17))) && (isFinite(data17)))){
validate97.errors = [{instancePath:instancePath+"/profile/memoryBytes",schemaPath:"#/properties/profile/properties/memoryBytes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema41.properties.profile.properties.memoryBytes.type,parentSchema:schema41.properties.profile.properties.memoryBytes,data:data17}];
return false;
}
if(errors === _errs29){
if((typeof data17 == "number") && (isFinite(data17))){
if(data17 < 1048576 || isNaN(data17)){
validate97.errors = [{instancePath:instancePath+"/profile/memoryBytes",schemaPath:"#/properties/profile/properties/memoryBytes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1048576},message:"must be >= 1048576",schema:1048576,parentSchema:schema41.properties.profile.properties.memoryBytes,data:data17}];
return false;
}
}
}
var valid2 = _errs29 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data15.diskBytes !== undefined){
let data18 = data15.diskBytes;
const _errs31 = errors;
if(!(((typeof data18 == "number") && (!(data18 % 1) && !isNaN(data18))) && (isFinite(data18)))){
validate97.errors = [{instancePath:instancePath+"/profile/diskBytes",schemaPath:"#/properties/profile/properties/diskBytes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema41.properties.profile.properties.diskBytes.type,parentSchema:schema41.properties.profile.properties.diskBytes,data:data18}];
return false;
}
if(errors === _errs31){
if((typeof data18 == "number") && (isFinite(data18))){
if(data18 < 1048576 || isNaN(data18)){
validate97.errors = [{instancePath:instancePath+"/profile/diskBytes",schemaPath:"#/properties/profile/properties/diskBytes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1048576},message:"must be >= 1048576",schema:1048576,parentSchema:schema41.properties.profile.properties.diskBytes,data:data18}];
return false;
}
}
}
var valid2 = _errs31 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data15.networkMbps !== undefined){
let data19 = data15.networkMbps;
const _errs33 = errors;
if(errors === _errs33){
if((typeof data19 == "number") && (isFinite(data19))){
if(data19 <= 0 || isNaN(data19)){
validate97.errors = [{instancePath:instancePath+"/profile/networkMbps",schemaPath:"#/properties/profile/properties/networkMbps/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema41.properties.profile.properties.networkMbps,data:data19}];
return false;
}
}
else {
validate97.errors = [{instancePath:instancePath+"/profile/networkMbps",schemaPath:"#/properties/profile/properties/networkMbps/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema41.properties.profile.properties.networkMbps.type,parentSchema:schema41.properties.profile.properties.networkMbps,data:data19}];
return false;
}
}
var valid2 = _errs33 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data15.latencyMs !== undefined){
let data20 = data15.latencyMs;
const _errs35 = errors;
if(errors === _errs35){
if((typeof data20 == "number") && (isFinite(data20))){
if(data20 <= 0 || isNaN(data20)){
validate97.errors = [{instancePath:instancePath+"/profile/latencyMs",schemaPath:"#/properties/profile/properties/latencyMs/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema41.properties.profile.properties.latencyMs,data:data20}];
return false;
}
}
else {
validate97.errors = [{instancePath:instancePath+"/profile/latencyMs",schemaPath:"#/properties/profile/properties/latencyMs/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema41.properties.profile.properties.latencyMs.type,parentSchema:schema41.properties.profile.properties.latencyMs,data:data20}];
return false;
}
}
var valid2 = _errs35 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data15.minNodes !== undefined){
let data21 = data15.minNodes;
const _errs37 = errors;
if(!(((typeof data21 == "number") && (!(data21 % 1) && !isNaN(data21))) && (isFinite(data21)))){
validate97.errors = [{instancePath:instancePath+"/profile/minNodes",schemaPath:"#/properties/profile/properties/minNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema41.properties.profile.properties.minNodes.type,parentSchema:schema41.properties.profile.properties.minNodes,data:data21}];
return false;
}
if(errors === _errs37){
if((typeof data21 == "number") && (isFinite(data21))){
if(data21 < 1 || isNaN(data21)){
validate97.errors = [{instancePath:instancePath+"/profile/minNodes",schemaPath:"#/properties/profile/properties/minNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema41.properties.profile.properties.minNodes,data:data21}];
return false;
}
}
}
var valid2 = _errs37 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data15.maxNodes !== undefined){
let data22 = data15.maxNodes;
const _errs39 = errors;
if(!(((typeof data22 == "number") && (!(data22 % 1) && !isNaN(data22))) && (isFinite(data22)))){
validate97.errors = [{instancePath:instancePath+"/profile/maxNodes",schemaPath:"#/properties/profile/properties/maxNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema41.properties.profile.properties.maxNodes.type,parentSchema:schema41.properties.profile.properties.maxNodes,data:data22}];
return false;
}
if(errors === _errs39){
if((typeof data22 == "number") && (isFinite(data22))){
if(data22 < 0 || isNaN(data22)){
validate97.errors = [{instancePath:instancePath+"/profile/maxNodes",schemaPath:"#/properties/profile/properties/maxNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema41.properties.profile.properties.maxNodes,data:data22}];
return false;
}
}
}
var valid2 = _errs39 === errors;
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
validate97.errors = [{instancePath:instancePath+"/profile",schemaPath:"#/properties/profile/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema41.properties.profile.type,parentSchema:schema41.properties.profile,data:data15}];
return false;
}
}
var valid0 = _errs24 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.defaults !== undefined){
let data23 = data.defaults;
const _errs41 = errors;
if(errors === _errs41){
if(data23 && typeof data23 == "object" && !Array.isArray(data23)){
if(Object.keys(data23).length > 64){
validate97.errors = [{instancePath:instancePath+"/defaults",schemaPath:"#/properties/defaults/maxProperties",keyword:"maxProperties",params:{limit: 64},message:"must NOT have more than 64 properties",schema:64,parentSchema:schema41.properties.defaults,data:data23}];
return false;
}
else {
for(const key3 in data23){
const _errs43 = errors;
if(typeof key3 === "string"){
if(!pattern43.test(key3)){
const err0 = {instancePath:instancePath+"/defaults",schemaPath:"#/properties/defaults/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][A-Za-z0-9]{0,63}$"},message:"must match pattern \""+"^[a-z][A-Za-z0-9]{0,63}$"+"\"",schema:"^[a-z][A-Za-z0-9]{0,63}$",parentSchema:schema41.properties.defaults.propertyNames,data:key3,propertyName:key3};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
var valid3 = _errs43 === errors;
if(!valid3){
const err1 = {instancePath:instancePath+"/defaults",schemaPath:"#/properties/defaults/propertyNames",keyword:"propertyNames",params:{propertyName: key3},message:"property name must be valid",schema:schema41.properties.defaults.propertyNames,parentSchema:schema41.properties.defaults,data:data23};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
validate97.errors = vErrors;
return false;
break;
}
}
if(valid3){
for(const key4 in data23){
let data24 = data23[key4];
const _errs45 = errors;
if(((typeof data24 !== "string") && (!((typeof data24 == "number") && (isFinite(data24))))) && (typeof data24 !== "boolean")){
validate97.errors = [{instancePath:instancePath+"/defaults/" + key4.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/defaults/additionalProperties/type",keyword:"type",params:{type: schema41.properties.defaults.additionalProperties.type},message:"must be string,number,boolean",schema:schema41.properties.defaults.additionalProperties.type,parentSchema:schema41.properties.defaults.additionalProperties,data:data24}];
return false;
}
var valid4 = _errs45 === errors;
if(!valid4){
break;
}
}
}
}
}
else {
validate97.errors = [{instancePath:instancePath+"/defaults",schemaPath:"#/properties/defaults/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema41.properties.defaults.type,parentSchema:schema41.properties.defaults,data:data23}];
return false;
}
}
var valid0 = _errs41 === errors;
}
else {
var valid0 = true;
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
validate97.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema41.type,parentSchema:schema41,data}];
return false;
}
}
validate97.errors = vErrors;
return errors === 0;
}
validate97.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema42 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/host-report.schema.json","title":"host-report","description":"What a host whose operator has opted in sends to the vendor's registry.","type":"object","required":["schemaVersion","kind","installation","installer","tier","channel","pinned","release","packages","outcomes"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"host-report"},"installation":{"type":"string","pattern":"^[0-9a-f]{32}$","description":"A random ID of 32 hexadecimal digits."},"installer":{"type":"string","maxLength":64,"pattern":"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$","description":"A semver version without build metadata."},"tier":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium",null]},"channel":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,31}$","description":"The name of a channel."},"pinned":{"type":"boolean"},"release":{"type":["integer","null"],"minimum":0,"maximum":9007199254740991,"description":"A release number, or null if nothing is installed."},"packages":{"type":"object","maxProperties":256,"propertyNames":{"type":"string","pattern":"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$","description":"A scoped npm package name in lower case."},"additionalProperties":{"type":"string","maxLength":64,"pattern":"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$","description":"A semver version without build metadata."}},"outcomes":{"type":"array","maxItems":20,"items":{"type":"object","required":["release","from","result","code","at"],"properties":{"release":{"type":"integer","minimum":0,"maximum":9007199254740991,"description":"A release number."},"from":{"type":["integer","null"],"minimum":0,"maximum":9007199254740991,"description":"A release number, or null if nothing was installed."},"result":{"enum":["installed","self-test-failed","verification-failed","rolled-back"]},"code":{"type":["string","null"],"pattern":"^HS-\\d{4}$","description":"An error code, or null."},"at":{"type":"string","pattern":"^\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{3})?Z$","description":"A time in UTC."}},"additionalProperties":false}}},"additionalProperties":false};
const pattern12 = new RegExp("^[0-9a-f]{32}$", "u");
const pattern9 = new RegExp("^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$", "u");
const pattern11 = new RegExp("^[a-z][a-z0-9-]{0,31}$", "u");
const pattern108 = new RegExp("^HS-\\d{4}$", "u");
const pattern109 = new RegExp("^\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{3})?Z$", "u");

function validate98(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/host-report.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate98.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((((((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.installation === undefined) && (missing0 = "installation"))) || ((data.installer === undefined) && (missing0 = "installer"))) || ((data.tier === undefined) && (missing0 = "tier"))) || ((data.channel === undefined) && (missing0 = "channel"))) || ((data.pinned === undefined) && (missing0 = "pinned"))) || ((data.release === undefined) && (missing0 = "release"))) || ((data.packages === undefined) && (missing0 = "packages"))) || ((data.outcomes === undefined) && (missing0 = "outcomes"))){
validate98.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema42.required,parentSchema:schema42,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(func1.call(schema42.properties, key0))){
validate98.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema42,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate98.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema42.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("host-report" !== data1){
validate98.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "host-report"},message:"must be equal to constant",schema:"host-report",parentSchema:schema42.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.installation !== undefined){
let data2 = data.installation;
const _errs4 = errors;
if(errors === _errs4){
if(typeof data2 === "string"){
if(!pattern12.test(data2)){
validate98.errors = [{instancePath:instancePath+"/installation",schemaPath:"#/properties/installation/pattern",keyword:"pattern",params:{pattern: "^[0-9a-f]{32}$"},message:"must match pattern \""+"^[0-9a-f]{32}$"+"\"",schema:"^[0-9a-f]{32}$",parentSchema:schema42.properties.installation,data:data2}];
return false;
}
}
else {
validate98.errors = [{instancePath:instancePath+"/installation",schemaPath:"#/properties/installation/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema42.properties.installation.type,parentSchema:schema42.properties.installation,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.installer !== undefined){
let data3 = data.installer;
const _errs6 = errors;
if(errors === _errs6){
if(typeof data3 === "string"){
if(data3.length > 64){
validate98.errors = [{instancePath:instancePath+"/installer",schemaPath:"#/properties/installer/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema42.properties.installer,data:data3}];
return false;
}
else {
if(!pattern9.test(data3)){
validate98.errors = [{instancePath:instancePath+"/installer",schemaPath:"#/properties/installer/pattern",keyword:"pattern",params:{pattern: "^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$"},message:"must match pattern \""+"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$"+"\"",schema:"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$",parentSchema:schema42.properties.installer,data:data3}];
return false;
}
}
}
else {
validate98.errors = [{instancePath:instancePath+"/installer",schemaPath:"#/properties/installer/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema42.properties.installer.type,parentSchema:schema42.properties.installer,data:data3}];
return false;
}
}
var valid0 = _errs6 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.tier !== undefined){
let data4 = data.tier;
const _errs8 = errors;
if(!((((((((data4 === "core") || (data4 === "basic")) || (data4 === "pro")) || (data4 === "advanced")) || (data4 === "qm-venture")) || (data4 === "qm-campaign")) || (data4 === "qm-imperium")) || (data4 === null))){
validate98.errors = [{instancePath:instancePath+"/tier",schemaPath:"#/properties/tier/enum",keyword:"enum",params:{allowedValues: schema42.properties.tier.enum},message:"must be equal to one of the allowed values",schema:schema42.properties.tier.enum,parentSchema:schema42.properties.tier,data:data4}];
return false;
}
var valid0 = _errs8 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.channel !== undefined){
let data5 = data.channel;
const _errs9 = errors;
if(errors === _errs9){
if(typeof data5 === "string"){
if(!pattern11.test(data5)){
validate98.errors = [{instancePath:instancePath+"/channel",schemaPath:"#/properties/channel/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,31}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,31}$"+"\"",schema:"^[a-z][a-z0-9-]{0,31}$",parentSchema:schema42.properties.channel,data:data5}];
return false;
}
}
else {
validate98.errors = [{instancePath:instancePath+"/channel",schemaPath:"#/properties/channel/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema42.properties.channel.type,parentSchema:schema42.properties.channel,data:data5}];
return false;
}
}
var valid0 = _errs9 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.pinned !== undefined){
let data6 = data.pinned;
const _errs11 = errors;
if(typeof data6 !== "boolean"){
validate98.errors = [{instancePath:instancePath+"/pinned",schemaPath:"#/properties/pinned/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema42.properties.pinned.type,parentSchema:schema42.properties.pinned,data:data6}];
return false;
}
var valid0 = _errs11 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.release !== undefined){
let data7 = data.release;
const _errs13 = errors;
if((!(((typeof data7 == "number") && (!(data7 % 1) && !isNaN(data7))) && (isFinite(data7)))) && (data7 !== null)){
validate98.errors = [{instancePath:instancePath+"/release",schemaPath:"#/properties/release/type",keyword:"type",params:{type: schema42.properties.release.type},message:"must be integer,null",schema:schema42.properties.release.type,parentSchema:schema42.properties.release,data:data7}];
return false;
}
if(errors === _errs13){
if((typeof data7 == "number") && (isFinite(data7))){
if(data7 > 9007199254740991 || isNaN(data7)){
validate98.errors = [{instancePath:instancePath+"/release",schemaPath:"#/properties/release/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema42.properties.release,data:data7}];
return false;
}
else {
if(data7 < 0 || isNaN(data7)){
validate98.errors = [{instancePath:instancePath+"/release",schemaPath:"#/properties/release/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema42.properties.release,data:data7}];
return false;
}
}
}
}
var valid0 = _errs13 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.packages !== undefined){
let data8 = data.packages;
const _errs15 = errors;
if(errors === _errs15){
if(data8 && typeof data8 == "object" && !Array.isArray(data8)){
if(Object.keys(data8).length > 256){
validate98.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/maxProperties",keyword:"maxProperties",params:{limit: 256},message:"must NOT have more than 256 properties",schema:256,parentSchema:schema42.properties.packages,data:data8}];
return false;
}
else {
for(const key1 in data8){
const _errs17 = errors;
if(errors === _errs17){
if(typeof key1 === "string"){
if(!pattern8.test(key1)){
const err0 = {instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/propertyNames/pattern",keyword:"pattern",params:{pattern: "^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"},message:"must match pattern \""+"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"+"\"",schema:"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$",parentSchema:schema42.properties.packages.propertyNames,data:key1,propertyName:key1};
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
const err1 = {instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/propertyNames/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema42.properties.packages.propertyNames.type,parentSchema:schema42.properties.packages.propertyNames,data:key1,propertyName:key1};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
}
}
var valid1 = _errs17 === errors;
if(!valid1){
const err2 = {instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/propertyNames",keyword:"propertyNames",params:{propertyName: key1},message:"property name must be valid",schema:schema42.properties.packages.propertyNames,parentSchema:schema42.properties.packages,data:data8};
if(vErrors === null){
vErrors = [err2];
}
else {
vErrors.push(err2);
}
errors++;
validate98.errors = vErrors;
return false;
break;
}
}
if(valid1){
for(const key2 in data8){
let data9 = data8[key2];
const _errs20 = errors;
if(errors === _errs20){
if(typeof data9 === "string"){
if(data9.length > 64){
validate98.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema42.properties.packages.additionalProperties,data:data9}];
return false;
}
else {
if(!pattern9.test(data9)){
validate98.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/pattern",keyword:"pattern",params:{pattern: "^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$"},message:"must match pattern \""+"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$"+"\"",schema:"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$",parentSchema:schema42.properties.packages.additionalProperties,data:data9}];
return false;
}
}
}
else {
validate98.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema42.properties.packages.additionalProperties.type,parentSchema:schema42.properties.packages.additionalProperties,data:data9}];
return false;
}
}
var valid2 = _errs20 === errors;
if(!valid2){
break;
}
}
}
}
}
else {
validate98.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema42.properties.packages.type,parentSchema:schema42.properties.packages,data:data8}];
return false;
}
}
var valid0 = _errs15 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.outcomes !== undefined){
let data10 = data.outcomes;
const _errs22 = errors;
if(errors === _errs22){
if(Array.isArray(data10)){
if(data10.length > 20){
validate98.errors = [{instancePath:instancePath+"/outcomes",schemaPath:"#/properties/outcomes/maxItems",keyword:"maxItems",params:{limit: 20},message:"must NOT have more than 20 items",schema:20,parentSchema:schema42.properties.outcomes,data:data10}];
return false;
}
else {
var valid3 = true;
const len0 = data10.length;
for(let i0=0; i0<len0; i0++){
let data11 = data10[i0];
const _errs24 = errors;
if(errors === _errs24){
if(data11 && typeof data11 == "object" && !Array.isArray(data11)){
let missing1;
if((((((data11.release === undefined) && (missing1 = "release")) || ((data11.from === undefined) && (missing1 = "from"))) || ((data11.result === undefined) && (missing1 = "result"))) || ((data11.code === undefined) && (missing1 = "code"))) || ((data11.at === undefined) && (missing1 = "at"))){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0,schemaPath:"#/properties/outcomes/items/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema42.properties.outcomes.items.required,parentSchema:schema42.properties.outcomes.items,data:data11}];
return false;
}
else {
const _errs26 = errors;
for(const key3 in data11){
if(!(((((key3 === "release") || (key3 === "from")) || (key3 === "result")) || (key3 === "code")) || (key3 === "at"))){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0,schemaPath:"#/properties/outcomes/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema42.properties.outcomes.items,data:data11}];
return false;
break;
}
}
if(_errs26 === errors){
if(data11.release !== undefined){
let data12 = data11.release;
const _errs27 = errors;
if(!(((typeof data12 == "number") && (!(data12 % 1) && !isNaN(data12))) && (isFinite(data12)))){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/release",schemaPath:"#/properties/outcomes/items/properties/release/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema42.properties.outcomes.items.properties.release.type,parentSchema:schema42.properties.outcomes.items.properties.release,data:data12}];
return false;
}
if(errors === _errs27){
if((typeof data12 == "number") && (isFinite(data12))){
if(data12 > 9007199254740991 || isNaN(data12)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/release",schemaPath:"#/properties/outcomes/items/properties/release/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema42.properties.outcomes.items.properties.release,data:data12}];
return false;
}
else {
if(data12 < 0 || isNaN(data12)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/release",schemaPath:"#/properties/outcomes/items/properties/release/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema42.properties.outcomes.items.properties.release,data:data12}];
return false;
}
}
}
}
var valid4 = _errs27 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data11.from !== undefined){
let data13 = data11.from;
const _errs29 = errors;
if((!(((typeof data13 == "number") && (!(data13 % 1) && !isNaN(data13))) && (isFinite(data13)))) && (data13 !== null)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/from",schemaPath:"#/properties/outcomes/items/properties/from/type",keyword:"type",params:{type: schema42.properties.outcomes.items.properties.from.type},message:"must be integer,null",schema:schema42.properties.outcomes.items.properties.from.type,parentSchema:schema42.properties.outcomes.items.properties.from,data:data13}];
return false;
}
if(errors === _errs29){
if((typeof data13 == "number") && (isFinite(data13))){
if(data13 > 9007199254740991 || isNaN(data13)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/from",schemaPath:"#/properties/outcomes/items/properties/from/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema42.properties.outcomes.items.properties.from,data:data13}];
return false;
}
else {
if(data13 < 0 || isNaN(data13)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/from",schemaPath:"#/properties/outcomes/items/properties/from/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema42.properties.outcomes.items.properties.from,data:data13}];
return false;
}
}
}
}
var valid4 = _errs29 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data11.result !== undefined){
let data14 = data11.result;
const _errs31 = errors;
if(!((((data14 === "installed") || (data14 === "self-test-failed")) || (data14 === "verification-failed")) || (data14 === "rolled-back"))){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/result",schemaPath:"#/properties/outcomes/items/properties/result/enum",keyword:"enum",params:{allowedValues: schema42.properties.outcomes.items.properties.result.enum},message:"must be equal to one of the allowed values",schema:schema42.properties.outcomes.items.properties.result.enum,parentSchema:schema42.properties.outcomes.items.properties.result,data:data14}];
return false;
}
var valid4 = _errs31 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data11.code !== undefined){
let data15 = data11.code;
const _errs32 = errors;
if((typeof data15 !== "string") && (data15 !== null)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/code",schemaPath:"#/properties/outcomes/items/properties/code/type",keyword:"type",params:{type: schema42.properties.outcomes.items.properties.code.type},message:"must be string,null",schema:schema42.properties.outcomes.items.properties.code.type,parentSchema:schema42.properties.outcomes.items.properties.code,data:data15}];
return false;
}
if(errors === _errs32){
if(typeof data15 === "string"){
if(!pattern108.test(data15)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/code",schemaPath:"#/properties/outcomes/items/properties/code/pattern",keyword:"pattern",params:{pattern: "^HS-\\d{4}$"},message:"must match pattern \""+"^HS-\\d{4}$"+"\"",schema:"^HS-\\d{4}$",parentSchema:schema42.properties.outcomes.items.properties.code,data:data15}];
return false;
}
}
}
var valid4 = _errs32 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data11.at !== undefined){
let data16 = data11.at;
const _errs34 = errors;
if(errors === _errs34){
if(typeof data16 === "string"){
if(!pattern109.test(data16)){
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/at",schemaPath:"#/properties/outcomes/items/properties/at/pattern",keyword:"pattern",params:{pattern: "^\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{3})?Z$"},message:"must match pattern \""+"^\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{3})?Z$"+"\"",schema:"^\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{3})?Z$",parentSchema:schema42.properties.outcomes.items.properties.at,data:data16}];
return false;
}
}
else {
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0+"/at",schemaPath:"#/properties/outcomes/items/properties/at/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema42.properties.outcomes.items.properties.at.type,parentSchema:schema42.properties.outcomes.items.properties.at,data:data16}];
return false;
}
}
var valid4 = _errs34 === errors;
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
validate98.errors = [{instancePath:instancePath+"/outcomes/" + i0,schemaPath:"#/properties/outcomes/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema42.properties.outcomes.items.type,parentSchema:schema42.properties.outcomes.items,data:data11}];
return false;
}
}
var valid3 = _errs24 === errors;
if(!valid3){
break;
}
}
}
}
else {
validate98.errors = [{instancePath:instancePath+"/outcomes",schemaPath:"#/properties/outcomes/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema42.properties.outcomes.type,parentSchema:schema42.properties.outcomes,data:data10}];
return false;
}
}
var valid0 = _errs22 === errors;
}
else {
var valid0 = true;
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
validate98.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema42.type,parentSchema:schema42,data}];
return false;
}
}
validate98.errors = vErrors;
return errors === 0;
}
validate98.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema43 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/license-keys.schema.json","title":"license-keys","description":"The public keys that verify licenses, and the revoked serial numbers.","type":"object","required":["schemaVersion","kind","vendor","keys","revokedSerials"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"license-keys"},"vendor":{"type":"string","minLength":1,"maxLength":200},"keys":{"type":"array","maxItems":32,"items":{"type":"object","required":["kid","kty","crv","x"],"properties":{"kid":{"type":"string","minLength":1,"maxLength":100},"kty":{"const":"OKP"},"crv":{"const":"Ed25519"},"x":{"type":"string","pattern":"^[A-Za-z0-9_-]{43}$","description":"The 32 key bytes in base64url."}},"additionalProperties":false}},"revokedSerials":{"type":"array","maxItems":10000,"uniqueItems":true,"items":{"type":"string","minLength":1,"maxLength":100}}},"additionalProperties":false};
const pattern110 = new RegExp("^[A-Za-z0-9_-]{43}$", "u");

function validate99(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/license-keys.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate99.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.vendor === undefined) && (missing0 = "vendor"))) || ((data.keys === undefined) && (missing0 = "keys"))) || ((data.revokedSerials === undefined) && (missing0 = "revokedSerials"))){
validate99.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema43.required,parentSchema:schema43,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "vendor")) || (key0 === "keys")) || (key0 === "revokedSerials"))){
validate99.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema43,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate99.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema43.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("license-keys" !== data1){
validate99.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "license-keys"},message:"must be equal to constant",schema:"license-keys",parentSchema:schema43.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.vendor !== undefined){
let data2 = data.vendor;
const _errs4 = errors;
if(errors === _errs4){
if(typeof data2 === "string"){
if(data2.length > 200){
validate99.errors = [{instancePath:instancePath+"/vendor",schemaPath:"#/properties/vendor/maxLength",keyword:"maxLength",params:{limit: 200},message:"must NOT have more than 200 characters",schema:200,parentSchema:schema43.properties.vendor,data:data2}];
return false;
}
else {
if(data2.length < 1){
validate99.errors = [{instancePath:instancePath+"/vendor",schemaPath:"#/properties/vendor/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema43.properties.vendor,data:data2}];
return false;
}
}
}
else {
validate99.errors = [{instancePath:instancePath+"/vendor",schemaPath:"#/properties/vendor/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema43.properties.vendor.type,parentSchema:schema43.properties.vendor,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.keys !== undefined){
let data3 = data.keys;
const _errs6 = errors;
if(errors === _errs6){
if(Array.isArray(data3)){
if(data3.length > 32){
validate99.errors = [{instancePath:instancePath+"/keys",schemaPath:"#/properties/keys/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema43.properties.keys,data:data3}];
return false;
}
else {
var valid1 = true;
const len0 = data3.length;
for(let i0=0; i0<len0; i0++){
let data4 = data3[i0];
const _errs8 = errors;
if(errors === _errs8){
if(data4 && typeof data4 == "object" && !Array.isArray(data4)){
let missing1;
if(((((data4.kid === undefined) && (missing1 = "kid")) || ((data4.kty === undefined) && (missing1 = "kty"))) || ((data4.crv === undefined) && (missing1 = "crv"))) || ((data4.x === undefined) && (missing1 = "x"))){
validate99.errors = [{instancePath:instancePath+"/keys/" + i0,schemaPath:"#/properties/keys/items/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema43.properties.keys.items.required,parentSchema:schema43.properties.keys.items,data:data4}];
return false;
}
else {
const _errs10 = errors;
for(const key1 in data4){
if(!((((key1 === "kid") || (key1 === "kty")) || (key1 === "crv")) || (key1 === "x"))){
validate99.errors = [{instancePath:instancePath+"/keys/" + i0,schemaPath:"#/properties/keys/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema43.properties.keys.items,data:data4}];
return false;
break;
}
}
if(_errs10 === errors){
if(data4.kid !== undefined){
let data5 = data4.kid;
const _errs11 = errors;
if(errors === _errs11){
if(typeof data5 === "string"){
if(data5.length > 100){
validate99.errors = [{instancePath:instancePath+"/keys/" + i0+"/kid",schemaPath:"#/properties/keys/items/properties/kid/maxLength",keyword:"maxLength",params:{limit: 100},message:"must NOT have more than 100 characters",schema:100,parentSchema:schema43.properties.keys.items.properties.kid,data:data5}];
return false;
}
else {
if(data5.length < 1){
validate99.errors = [{instancePath:instancePath+"/keys/" + i0+"/kid",schemaPath:"#/properties/keys/items/properties/kid/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema43.properties.keys.items.properties.kid,data:data5}];
return false;
}
}
}
else {
validate99.errors = [{instancePath:instancePath+"/keys/" + i0+"/kid",schemaPath:"#/properties/keys/items/properties/kid/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema43.properties.keys.items.properties.kid.type,parentSchema:schema43.properties.keys.items.properties.kid,data:data5}];
return false;
}
}
var valid2 = _errs11 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data4.kty !== undefined){
let data6 = data4.kty;
const _errs13 = errors;
if("OKP" !== data6){
validate99.errors = [{instancePath:instancePath+"/keys/" + i0+"/kty",schemaPath:"#/properties/keys/items/properties/kty/const",keyword:"const",params:{allowedValue: "OKP"},message:"must be equal to constant",schema:"OKP",parentSchema:schema43.properties.keys.items.properties.kty,data:data6}];
return false;
}
var valid2 = _errs13 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data4.crv !== undefined){
let data7 = data4.crv;
const _errs14 = errors;
if("Ed25519" !== data7){
validate99.errors = [{instancePath:instancePath+"/keys/" + i0+"/crv",schemaPath:"#/properties/keys/items/properties/crv/const",keyword:"const",params:{allowedValue: "Ed25519"},message:"must be equal to constant",schema:"Ed25519",parentSchema:schema43.properties.keys.items.properties.crv,data:data7}];
return false;
}
var valid2 = _errs14 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data4.x !== undefined){
let data8 = data4.x;
const _errs15 = errors;
if(errors === _errs15){
if(typeof data8 === "string"){
if(!pattern110.test(data8)){
validate99.errors = [{instancePath:instancePath+"/keys/" + i0+"/x",schemaPath:"#/properties/keys/items/properties/x/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9_-]{43}$"},message:"must match pattern \""+"^[A-Za-z0-9_-]{43}$"+"\"",schema:"^[A-Za-z0-9_-]{43}$",parentSchema:schema43.properties.keys.items.properties.x,data:data8}];
return false;
}
}
else {
validate99.errors = [{instancePath:instancePath+"/keys/" + i0+"/x",schemaPath:"#/properties/keys/items/properties/x/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema43.properties.keys.items.properties.x.type,parentSchema:schema43.properties.keys.items.properties.x,data:data8}];
return false;
}
}
var valid2 = _errs15 === errors;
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
else {
validate99.errors = [{instancePath:instancePath+"/keys/" + i0,schemaPath:"#/properties/keys/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema43.properties.keys.items.type,parentSchema:schema43.properties.keys.items,data:data4}];
return false;
}
}
var valid1 = _errs8 === errors;
if(!valid1){
break;
}
}
}
}
else {
validate99.errors = [{instancePath:instancePath+"/keys",schemaPath:"#/properties/keys/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema43.properties.keys.type,parentSchema:schema43.properties.keys,data:data3}];
return false;
}
}
var valid0 = _errs6 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.revokedSerials !== undefined){
let data9 = data.revokedSerials;
const _errs17 = errors;
if(errors === _errs17){
if(Array.isArray(data9)){
if(data9.length > 10000){
validate99.errors = [{instancePath:instancePath+"/revokedSerials",schemaPath:"#/properties/revokedSerials/maxItems",keyword:"maxItems",params:{limit: 10000},message:"must NOT have more than 10000 items",schema:10000,parentSchema:schema43.properties.revokedSerials,data:data9}];
return false;
}
else {
var valid3 = true;
const len1 = data9.length;
for(let i1=0; i1<len1; i1++){
let data10 = data9[i1];
const _errs19 = errors;
if(errors === _errs19){
if(typeof data10 === "string"){
if(data10.length > 100){
validate99.errors = [{instancePath:instancePath+"/revokedSerials/" + i1,schemaPath:"#/properties/revokedSerials/items/maxLength",keyword:"maxLength",params:{limit: 100},message:"must NOT have more than 100 characters",schema:100,parentSchema:schema43.properties.revokedSerials.items,data:data10}];
return false;
}
else {
if(data10.length < 1){
validate99.errors = [{instancePath:instancePath+"/revokedSerials/" + i1,schemaPath:"#/properties/revokedSerials/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema43.properties.revokedSerials.items,data:data10}];
return false;
}
}
}
else {
validate99.errors = [{instancePath:instancePath+"/revokedSerials/" + i1,schemaPath:"#/properties/revokedSerials/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema43.properties.revokedSerials.items.type,parentSchema:schema43.properties.revokedSerials.items,data:data10}];
return false;
}
}
var valid3 = _errs19 === errors;
if(!valid3){
break;
}
}
if(valid3){
let i2 = data9.length;
let j0;
if(i2 > 1){
const indices0 = {};
for(;i2--;){
let item0 = data9[i2];
if(typeof item0 !== "string"){
continue;
}
if(typeof indices0[item0] == "number"){
j0 = indices0[item0];
validate99.errors = [{instancePath:instancePath+"/revokedSerials",schemaPath:"#/properties/revokedSerials/uniqueItems",keyword:"uniqueItems",params:{i: i2, j: j0},message:"must NOT have duplicate items (items ## "+j0+" and "+i2+" are identical)",schema:true,parentSchema:schema43.properties.revokedSerials,data:data9}];
return false;
break;
}
indices0[item0] = i2;
}
}
}
}
}
else {
validate99.errors = [{instancePath:instancePath+"/revokedSerials",schemaPath:"#/properties/revokedSerials/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema43.properties.revokedSerials.type,parentSchema:schema43.properties.revokedSerials,data:data9}];
return false;
}
}
var valid0 = _errs17 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
}
}
else {
validate99.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema43.type,parentSchema:schema43,data}];
return false;
}
}
validate99.errors = vErrors;
return errors === 0;
}
validate99.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema44 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/measured-costs.schema.json","title":"measured-costs","description":"The measured message cost of each mechanism.","type":"object","required":["schemaVersion","kind","mechanisms"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"measured-costs"},"mechanisms":{"type":"object","propertyNames":{"pattern":"^[a-z][a-z0-9-]{0,63}$"},"additionalProperties":{"type":"array","minItems":2,"maxItems":16,"items":{"type":"object","required":["nodes","messages"],"properties":{"nodes":{"type":"integer","minimum":1},"messages":{"type":"number","exclusiveMinimum":0,"description":"Messages per decision, summed over all nodes."}},"additionalProperties":false},"description":"Measurements in ascending order of cluster size."}}},"additionalProperties":false};

function validate100(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/measured-costs.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate100.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.mechanisms === undefined) && (missing0 = "mechanisms"))){
validate100.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema44.required,parentSchema:schema44,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "mechanisms"))){
validate100.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema44,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate100.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema44.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("measured-costs" !== data1){
validate100.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "measured-costs"},message:"must be equal to constant",schema:"measured-costs",parentSchema:schema44.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.mechanisms !== undefined){
let data2 = data.mechanisms;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
for(const key1 in data2){
const _errs6 = errors;
if(typeof key1 === "string"){
if(!pattern10.test(key1)){
const err0 = {instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema44.properties.mechanisms.propertyNames,data:key1,propertyName:key1};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
var valid1 = _errs6 === errors;
if(!valid1){
const err1 = {instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/propertyNames",keyword:"propertyNames",params:{propertyName: key1},message:"property name must be valid",schema:schema44.properties.mechanisms.propertyNames,parentSchema:schema44.properties.mechanisms,data:data2};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
validate100.errors = vErrors;
return false;
break;
}
}
if(valid1){
for(const key2 in data2){
let data3 = data2[key2];
const _errs8 = errors;
if(errors === _errs8){
if(Array.isArray(data3)){
if(data3.length > 16){
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/mechanisms/additionalProperties/maxItems",keyword:"maxItems",params:{limit: 16},message:"must NOT have more than 16 items",schema:16,parentSchema:schema44.properties.mechanisms.additionalProperties,data:data3}];
return false;
}
else {
if(data3.length < 2){
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/mechanisms/additionalProperties/minItems",keyword:"minItems",params:{limit: 2},message:"must NOT have fewer than 2 items",schema:2,parentSchema:schema44.properties.mechanisms.additionalProperties,data:data3}];
return false;
}
else {
var valid3 = true;
const len0 = data3.length;
for(let i0=0; i0<len0; i0++){
let data4 = data3[i0];
const _errs10 = errors;
if(errors === _errs10){
if(data4 && typeof data4 == "object" && !Array.isArray(data4)){
let missing1;
if(((data4.nodes === undefined) && (missing1 = "nodes")) || ((data4.messages === undefined) && (missing1 = "messages"))){
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0,schemaPath:"#/properties/mechanisms/additionalProperties/items/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema44.properties.mechanisms.additionalProperties.items.required,parentSchema:schema44.properties.mechanisms.additionalProperties.items,data:data4}];
return false;
}
else {
const _errs12 = errors;
for(const key3 in data4){
if(!((key3 === "nodes") || (key3 === "messages"))){
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0,schemaPath:"#/properties/mechanisms/additionalProperties/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema44.properties.mechanisms.additionalProperties.items,data:data4}];
return false;
break;
}
}
if(_errs12 === errors){
if(data4.nodes !== undefined){
let data5 = data4.nodes;
const _errs13 = errors;
if(!(((typeof data5 == "number") && (!(data5 % 1) && !isNaN(data5))) && (isFinite(data5)))){
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0+"/nodes",schemaPath:"#/properties/mechanisms/additionalProperties/items/properties/nodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema44.properties.mechanisms.additionalProperties.items.properties.nodes.type,parentSchema:schema44.properties.mechanisms.additionalProperties.items.properties.nodes,data:data5}];
return false;
}
if(errors === _errs13){
if((typeof data5 == "number") && (isFinite(data5))){
if(data5 < 1 || isNaN(data5)){
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0+"/nodes",schemaPath:"#/properties/mechanisms/additionalProperties/items/properties/nodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema44.properties.mechanisms.additionalProperties.items.properties.nodes,data:data5}];
return false;
}
}
}
var valid4 = _errs13 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data4.messages !== undefined){
let data6 = data4.messages;
const _errs15 = errors;
if(errors === _errs15){
if((typeof data6 == "number") && (isFinite(data6))){
if(data6 <= 0 || isNaN(data6)){
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0+"/messages",schemaPath:"#/properties/mechanisms/additionalProperties/items/properties/messages/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema44.properties.mechanisms.additionalProperties.items.properties.messages,data:data6}];
return false;
}
}
else {
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0+"/messages",schemaPath:"#/properties/mechanisms/additionalProperties/items/properties/messages/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema44.properties.mechanisms.additionalProperties.items.properties.messages.type,parentSchema:schema44.properties.mechanisms.additionalProperties.items.properties.messages,data:data6}];
return false;
}
}
var valid4 = _errs15 === errors;
}
else {
var valid4 = true;
}
}
}
}
}
else {
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0,schemaPath:"#/properties/mechanisms/additionalProperties/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema44.properties.mechanisms.additionalProperties.items.type,parentSchema:schema44.properties.mechanisms.additionalProperties.items,data:data4}];
return false;
}
}
var valid3 = _errs10 === errors;
if(!valid3){
break;
}
}
}
}
}
else {
validate100.errors = [{instancePath:instancePath+"/mechanisms/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/mechanisms/additionalProperties/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema44.properties.mechanisms.additionalProperties.type,parentSchema:schema44.properties.mechanisms.additionalProperties,data:data3}];
return false;
}
}
var valid2 = _errs8 === errors;
if(!valid2){
break;
}
}
}
}
else {
validate100.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema44.properties.mechanisms.type,parentSchema:schema44.properties.mechanisms,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
else {
validate100.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema44.type,parentSchema:schema44,data}];
return false;
}
}
validate100.errors = vErrors;
return errors === 0;
}
validate100.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema45 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/mechanism-defaults.schema.json","title":"mechanism-defaults","description":"The default configuration of a mechanism.","type":"object","required":["schemaVersion","kind","mechanism","config"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"mechanism-defaults"},"mechanism":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"A mechanism ID."},"config":{"type":"object","maxProperties":64,"propertyNames":{"pattern":"^[a-z][A-Za-z0-9]{0,63}$"},"additionalProperties":{"type":["string","number","boolean"]},"description":"The configuration keys of the mechanism."}},"additionalProperties":false};

function validate101(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/mechanism-defaults.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate101.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.mechanism === undefined) && (missing0 = "mechanism"))) || ((data.config === undefined) && (missing0 = "config"))){
validate101.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema45.required,parentSchema:schema45,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "mechanism")) || (key0 === "config"))){
validate101.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema45,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate101.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema45.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("mechanism-defaults" !== data1){
validate101.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "mechanism-defaults"},message:"must be equal to constant",schema:"mechanism-defaults",parentSchema:schema45.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.mechanism !== undefined){
let data2 = data.mechanism;
const _errs4 = errors;
if(errors === _errs4){
if(typeof data2 === "string"){
if(!pattern10.test(data2)){
validate101.errors = [{instancePath:instancePath+"/mechanism",schemaPath:"#/properties/mechanism/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema45.properties.mechanism,data:data2}];
return false;
}
}
else {
validate101.errors = [{instancePath:instancePath+"/mechanism",schemaPath:"#/properties/mechanism/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema45.properties.mechanism.type,parentSchema:schema45.properties.mechanism,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.config !== undefined){
let data3 = data.config;
const _errs6 = errors;
if(errors === _errs6){
if(data3 && typeof data3 == "object" && !Array.isArray(data3)){
if(Object.keys(data3).length > 64){
validate101.errors = [{instancePath:instancePath+"/config",schemaPath:"#/properties/config/maxProperties",keyword:"maxProperties",params:{limit: 64},message:"must NOT have more than 64 properties",schema:64,parentSchema:schema45.properties.config,data:data3}];
return false;
}
else {
for(const key1 in data3){
const _errs8 = errors;
if(typeof key1 === "string"){
if(!pattern43.test(key1)){
const err0 = {instancePath:instancePath+"/config",schemaPath:"#/properties/config/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][A-Za-z0-9]{0,63}$"},message:"must match pattern \""+"^[a-z][A-Za-z0-9]{0,63}$"+"\"",schema:"^[a-z][A-Za-z0-9]{0,63}$",parentSchema:schema45.properties.config.propertyNames,data:key1,propertyName:key1};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
var valid1 = _errs8 === errors;
if(!valid1){
const err1 = {instancePath:instancePath+"/config",schemaPath:"#/properties/config/propertyNames",keyword:"propertyNames",params:{propertyName: key1},message:"property name must be valid",schema:schema45.properties.config.propertyNames,parentSchema:schema45.properties.config,data:data3};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
validate101.errors = vErrors;
return false;
break;
}
}
if(valid1){
for(const key2 in data3){
let data4 = data3[key2];
const _errs10 = errors;
if(((typeof data4 !== "string") && (!((typeof data4 == "number") && (isFinite(data4))))) && (typeof data4 !== "boolean")){
validate101.errors = [{instancePath:instancePath+"/config/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/config/additionalProperties/type",keyword:"type",params:{type: schema45.properties.config.additionalProperties.type},message:"must be string,number,boolean",schema:schema45.properties.config.additionalProperties.type,parentSchema:schema45.properties.config.additionalProperties,data:data4}];
return false;
}
var valid2 = _errs10 === errors;
if(!valid2){
break;
}
}
}
}
}
else {
validate101.errors = [{instancePath:instancePath+"/config",schemaPath:"#/properties/config/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema45.properties.config.type,parentSchema:schema45.properties.config,data:data3}];
return false;
}
}
var valid0 = _errs6 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
}
else {
validate101.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema45.type,parentSchema:schema45,data}];
return false;
}
}
validate101.errors = vErrors;
return errors === 0;
}
validate101.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema46 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/multisig-certificate.schema.json","title":"multisig-certificate","description":"An ML-DSA-87 threshold multi-signature on an epoch or a checkpoint.","type":"object","required":["schemaVersion","kind","statement","threatLevel","members","aggregate"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"multisig-certificate"},"statement":{"anyOf":[{"type":"object","required":["type","epoch","record","beginning"],"properties":{"type":{"const":"epoch"},"epoch":{"type":"integer","minimum":1,"maximum":9007199254740991},"record":{"type":"string","pattern":"^[0-9a-f]{64,128}$"},"beginning":{"type":"string","pattern":"^[0-9a-f]{64,128}$"}},"additionalProperties":false},{"type":"object","required":["type","epoch","index","head"],"properties":{"type":{"const":"checkpoint"},"epoch":{"type":"integer","minimum":1,"maximum":9007199254740991},"index":{"type":"integer","minimum":0,"maximum":9007199254740991},"head":{"type":"string","pattern":"^[0-9a-f]{64,128}$"}},"additionalProperties":false}],"description":"the epoch or the checkpoint that is certified"},"threatLevel":{"enum":["normal","elevated","high"],"description":"the confidence that the epoch demanded"},"members":{"type":"array","minItems":1,"maxItems":1000,"items":{"type":"object","required":["id","weight"],"properties":{"id":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"},"weight":{"type":"integer","minimum":1,"maximum":1000000000}},"additionalProperties":false},"description":"the members of the epoch and their voting weights"},"aggregate":{"type":"string","maxLength":8388608,"description":"the aggregate signature in base64"}},"additionalProperties":false};
const pattern114 = new RegExp("^[0-9a-f]{64,128}$", "u");
const pattern89 = new RegExp("^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$", "u");

function validate102(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/multisig-certificate.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate102.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.statement === undefined) && (missing0 = "statement"))) || ((data.threatLevel === undefined) && (missing0 = "threatLevel"))) || ((data.members === undefined) && (missing0 = "members"))) || ((data.aggregate === undefined) && (missing0 = "aggregate"))){
validate102.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema46.required,parentSchema:schema46,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!((((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "statement")) || (key0 === "threatLevel")) || (key0 === "members")) || (key0 === "aggregate"))){
validate102.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema46,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate102.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema46.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("multisig-certificate" !== data1){
validate102.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "multisig-certificate"},message:"must be equal to constant",schema:"multisig-certificate",parentSchema:schema46.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.statement !== undefined){
let data2 = data.statement;
const _errs4 = errors;
const _errs5 = errors;
let valid1 = false;
const _errs6 = errors;
if(errors === _errs6){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
let missing1;
if(((((data2.type === undefined) && (missing1 = "type")) || ((data2.epoch === undefined) && (missing1 = "epoch"))) || ((data2.record === undefined) && (missing1 = "record"))) || ((data2.beginning === undefined) && (missing1 = "beginning"))){
const err0 = {instancePath:instancePath+"/statement",schemaPath:"#/properties/statement/anyOf/0/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema46.properties.statement.anyOf[0].required,parentSchema:schema46.properties.statement.anyOf[0],data:data2};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
else {
const _errs8 = errors;
for(const key1 in data2){
if(!((((key1 === "type") || (key1 === "epoch")) || (key1 === "record")) || (key1 === "beginning"))){
const err1 = {instancePath:instancePath+"/statement",schemaPath:"#/properties/statement/anyOf/0/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema46.properties.statement.anyOf[0],data:data2};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
break;
}
}
if(_errs8 === errors){
if(data2.type !== undefined){
let data3 = data2.type;
const _errs9 = errors;
if("epoch" !== data3){
const err2 = {instancePath:instancePath+"/statement/type",schemaPath:"#/properties/statement/anyOf/0/properties/type/const",keyword:"const",params:{allowedValue: "epoch"},message:"must be equal to constant",schema:"epoch",parentSchema:schema46.properties.statement.anyOf[0].properties.type,data:data3};
if(vErrors === null){
vErrors = [err2];
}
else {
vErrors.push(err2);
}
errors++;
}
var valid2 = _errs9 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data2.epoch !== undefined){
let data4 = data2.epoch;
const _errs10 = errors;
if(!(((typeof data4 == "number") && (!(data4 % 1) && !isNaN(data4))) && (isFinite(data4)))){
const err3 = {instancePath:instancePath+"/statement/epoch",schemaPath:"#/properties/statement/anyOf/0/properties/epoch/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema46.properties.statement.anyOf[0].properties.epoch.type,parentSchema:schema46.properties.statement.anyOf[0].properties.epoch,data:data4};
if(vErrors === null){
vErrors = [err3];
}
else {
vErrors.push(err3);
}
errors++;
}
if(errors === _errs10){
if((typeof data4 == "number") && (isFinite(data4))){
if(data4 > 9007199254740991 || isNaN(data4)){
const err4 = {instancePath:instancePath+"/statement/epoch",schemaPath:"#/properties/statement/anyOf/0/properties/epoch/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema46.properties.statement.anyOf[0].properties.epoch,data:data4};
if(vErrors === null){
vErrors = [err4];
}
else {
vErrors.push(err4);
}
errors++;
}
else {
if(data4 < 1 || isNaN(data4)){
const err5 = {instancePath:instancePath+"/statement/epoch",schemaPath:"#/properties/statement/anyOf/0/properties/epoch/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema46.properties.statement.anyOf[0].properties.epoch,data:data4};
if(vErrors === null){
vErrors = [err5];
}
else {
vErrors.push(err5);
}
errors++;
}
}
}
}
var valid2 = _errs10 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data2.record !== undefined){
let data5 = data2.record;
const _errs12 = errors;
if(errors === _errs12){
if(typeof data5 === "string"){
if(!pattern114.test(data5)){
const err6 = {instancePath:instancePath+"/statement/record",schemaPath:"#/properties/statement/anyOf/0/properties/record/pattern",keyword:"pattern",params:{pattern: "^[0-9a-f]{64,128}$"},message:"must match pattern \""+"^[0-9a-f]{64,128}$"+"\"",schema:"^[0-9a-f]{64,128}$",parentSchema:schema46.properties.statement.anyOf[0].properties.record,data:data5};
if(vErrors === null){
vErrors = [err6];
}
else {
vErrors.push(err6);
}
errors++;
}
}
else {
const err7 = {instancePath:instancePath+"/statement/record",schemaPath:"#/properties/statement/anyOf/0/properties/record/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema46.properties.statement.anyOf[0].properties.record.type,parentSchema:schema46.properties.statement.anyOf[0].properties.record,data:data5};
if(vErrors === null){
vErrors = [err7];
}
else {
vErrors.push(err7);
}
errors++;
}
}
var valid2 = _errs12 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data2.beginning !== undefined){
let data6 = data2.beginning;
const _errs14 = errors;
if(errors === _errs14){
if(typeof data6 === "string"){
if(!pattern114.test(data6)){
const err8 = {instancePath:instancePath+"/statement/beginning",schemaPath:"#/properties/statement/anyOf/0/properties/beginning/pattern",keyword:"pattern",params:{pattern: "^[0-9a-f]{64,128}$"},message:"must match pattern \""+"^[0-9a-f]{64,128}$"+"\"",schema:"^[0-9a-f]{64,128}$",parentSchema:schema46.properties.statement.anyOf[0].properties.beginning,data:data6};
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
const err9 = {instancePath:instancePath+"/statement/beginning",schemaPath:"#/properties/statement/anyOf/0/properties/beginning/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema46.properties.statement.anyOf[0].properties.beginning.type,parentSchema:schema46.properties.statement.anyOf[0].properties.beginning,data:data6};
if(vErrors === null){
vErrors = [err9];
}
else {
vErrors.push(err9);
}
errors++;
}
}
var valid2 = _errs14 === errors;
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
else {
const err10 = {instancePath:instancePath+"/statement",schemaPath:"#/properties/statement/anyOf/0/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema46.properties.statement.anyOf[0].type,parentSchema:schema46.properties.statement.anyOf[0],data:data2};
if(vErrors === null){
vErrors = [err10];
}
else {
vErrors.push(err10);
}
errors++;
}
}
var _valid0 = _errs6 === errors;
valid1 = valid1 || _valid0;
if(_valid0){
var props0 = true;
}
const _errs16 = errors;
if(errors === _errs16){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
let missing2;
if(((((data2.type === undefined) && (missing2 = "type")) || ((data2.epoch === undefined) && (missing2 = "epoch"))) || ((data2.index === undefined) && (missing2 = "index"))) || ((data2.head === undefined) && (missing2 = "head"))){
const err11 = {instancePath:instancePath+"/statement",schemaPath:"#/properties/statement/anyOf/1/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema46.properties.statement.anyOf[1].required,parentSchema:schema46.properties.statement.anyOf[1],data:data2};
if(vErrors === null){
vErrors = [err11];
}
else {
vErrors.push(err11);
}
errors++;
}
else {
const _errs18 = errors;
for(const key2 in data2){
if(!((((key2 === "type") || (key2 === "epoch")) || (key2 === "index")) || (key2 === "head"))){
const err12 = {instancePath:instancePath+"/statement",schemaPath:"#/properties/statement/anyOf/1/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema46.properties.statement.anyOf[1],data:data2};
if(vErrors === null){
vErrors = [err12];
}
else {
vErrors.push(err12);
}
errors++;
break;
}
}
if(_errs18 === errors){
if(data2.type !== undefined){
let data7 = data2.type;
const _errs19 = errors;
if("checkpoint" !== data7){
const err13 = {instancePath:instancePath+"/statement/type",schemaPath:"#/properties/statement/anyOf/1/properties/type/const",keyword:"const",params:{allowedValue: "checkpoint"},message:"must be equal to constant",schema:"checkpoint",parentSchema:schema46.properties.statement.anyOf[1].properties.type,data:data7};
if(vErrors === null){
vErrors = [err13];
}
else {
vErrors.push(err13);
}
errors++;
}
var valid3 = _errs19 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data2.epoch !== undefined){
let data8 = data2.epoch;
const _errs20 = errors;
if(!(((typeof data8 == "number") && (!(data8 % 1) && !isNaN(data8))) && (isFinite(data8)))){
const err14 = {instancePath:instancePath+"/statement/epoch",schemaPath:"#/properties/statement/anyOf/1/properties/epoch/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema46.properties.statement.anyOf[1].properties.epoch.type,parentSchema:schema46.properties.statement.anyOf[1].properties.epoch,data:data8};
if(vErrors === null){
vErrors = [err14];
}
else {
vErrors.push(err14);
}
errors++;
}
if(errors === _errs20){
if((typeof data8 == "number") && (isFinite(data8))){
if(data8 > 9007199254740991 || isNaN(data8)){
const err15 = {instancePath:instancePath+"/statement/epoch",schemaPath:"#/properties/statement/anyOf/1/properties/epoch/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema46.properties.statement.anyOf[1].properties.epoch,data:data8};
if(vErrors === null){
vErrors = [err15];
}
else {
vErrors.push(err15);
}
errors++;
}
else {
if(data8 < 1 || isNaN(data8)){
const err16 = {instancePath:instancePath+"/statement/epoch",schemaPath:"#/properties/statement/anyOf/1/properties/epoch/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema46.properties.statement.anyOf[1].properties.epoch,data:data8};
if(vErrors === null){
vErrors = [err16];
}
else {
vErrors.push(err16);
}
errors++;
}
}
}
}
var valid3 = _errs20 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data2.index !== undefined){
let data9 = data2.index;
const _errs22 = errors;
if(!(((typeof data9 == "number") && (!(data9 % 1) && !isNaN(data9))) && (isFinite(data9)))){
const err17 = {instancePath:instancePath+"/statement/index",schemaPath:"#/properties/statement/anyOf/1/properties/index/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema46.properties.statement.anyOf[1].properties.index.type,parentSchema:schema46.properties.statement.anyOf[1].properties.index,data:data9};
if(vErrors === null){
vErrors = [err17];
}
else {
vErrors.push(err17);
}
errors++;
}
if(errors === _errs22){
if((typeof data9 == "number") && (isFinite(data9))){
if(data9 > 9007199254740991 || isNaN(data9)){
const err18 = {instancePath:instancePath+"/statement/index",schemaPath:"#/properties/statement/anyOf/1/properties/index/maximum",keyword:"maximum",params:{comparison: "<=", limit: 9007199254740991},message:"must be <= 9007199254740991",schema:9007199254740991,parentSchema:schema46.properties.statement.anyOf[1].properties.index,data:data9};
if(vErrors === null){
vErrors = [err18];
}
else {
vErrors.push(err18);
}
errors++;
}
else {
if(data9 < 0 || isNaN(data9)){
const err19 = {instancePath:instancePath+"/statement/index",schemaPath:"#/properties/statement/anyOf/1/properties/index/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema46.properties.statement.anyOf[1].properties.index,data:data9};
if(vErrors === null){
vErrors = [err19];
}
else {
vErrors.push(err19);
}
errors++;
}
}
}
}
var valid3 = _errs22 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data2.head !== undefined){
let data10 = data2.head;
const _errs24 = errors;
if(errors === _errs24){
if(typeof data10 === "string"){
if(!pattern114.test(data10)){
const err20 = {instancePath:instancePath+"/statement/head",schemaPath:"#/properties/statement/anyOf/1/properties/head/pattern",keyword:"pattern",params:{pattern: "^[0-9a-f]{64,128}$"},message:"must match pattern \""+"^[0-9a-f]{64,128}$"+"\"",schema:"^[0-9a-f]{64,128}$",parentSchema:schema46.properties.statement.anyOf[1].properties.head,data:data10};
if(vErrors === null){
vErrors = [err20];
}
else {
vErrors.push(err20);
}
errors++;
}
}
else {
const err21 = {instancePath:instancePath+"/statement/head",schemaPath:"#/properties/statement/anyOf/1/properties/head/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema46.properties.statement.anyOf[1].properties.head.type,parentSchema:schema46.properties.statement.anyOf[1].properties.head,data:data10};
if(vErrors === null){
vErrors = [err21];
}
else {
vErrors.push(err21);
}
errors++;
}
}
var valid3 = _errs24 === errors;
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
const err22 = {instancePath:instancePath+"/statement",schemaPath:"#/properties/statement/anyOf/1/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema46.properties.statement.anyOf[1].type,parentSchema:schema46.properties.statement.anyOf[1],data:data2};
if(vErrors === null){
vErrors = [err22];
}
else {
vErrors.push(err22);
}
errors++;
}
}
var _valid0 = _errs16 === errors;
valid1 = valid1 || _valid0;
if(_valid0){
if(props0 !== true){
props0 = true;
}
}
if(!valid1){
const err23 = {instancePath:instancePath+"/statement",schemaPath:"#/properties/statement/anyOf",keyword:"anyOf",params:{},message:"must match a schema in anyOf",schema:schema46.properties.statement.anyOf,parentSchema:schema46.properties.statement,data:data2};
if(vErrors === null){
vErrors = [err23];
}
else {
vErrors.push(err23);
}
errors++;
validate102.errors = vErrors;
return false;
}
else {
errors = _errs5;
if(vErrors !== null){
if(_errs5){
vErrors.length = _errs5;
}
else {
vErrors = null;
}
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.threatLevel !== undefined){
let data11 = data.threatLevel;
const _errs26 = errors;
if(!(((data11 === "normal") || (data11 === "elevated")) || (data11 === "high"))){
validate102.errors = [{instancePath:instancePath+"/threatLevel",schemaPath:"#/properties/threatLevel/enum",keyword:"enum",params:{allowedValues: schema46.properties.threatLevel.enum},message:"must be equal to one of the allowed values",schema:schema46.properties.threatLevel.enum,parentSchema:schema46.properties.threatLevel,data:data11}];
return false;
}
var valid0 = _errs26 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.members !== undefined){
let data12 = data.members;
const _errs27 = errors;
if(errors === _errs27){
if(Array.isArray(data12)){
if(data12.length > 1000){
validate102.errors = [{instancePath:instancePath+"/members",schemaPath:"#/properties/members/maxItems",keyword:"maxItems",params:{limit: 1000},message:"must NOT have more than 1000 items",schema:1000,parentSchema:schema46.properties.members,data:data12}];
return false;
}
else {
if(data12.length < 1){
validate102.errors = [{instancePath:instancePath+"/members",schemaPath:"#/properties/members/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema46.properties.members,data:data12}];
return false;
}
else {
var valid4 = true;
const len0 = data12.length;
for(let i0=0; i0<len0; i0++){
let data13 = data12[i0];
const _errs29 = errors;
if(errors === _errs29){
if(data13 && typeof data13 == "object" && !Array.isArray(data13)){
let missing3;
if(((data13.id === undefined) && (missing3 = "id")) || ((data13.weight === undefined) && (missing3 = "weight"))){
validate102.errors = [{instancePath:instancePath+"/members/" + i0,schemaPath:"#/properties/members/items/required",keyword:"required",params:{missingProperty: missing3},message:"must have required property '"+missing3+"'",schema:schema46.properties.members.items.required,parentSchema:schema46.properties.members.items,data:data13}];
return false;
}
else {
const _errs31 = errors;
for(const key3 in data13){
if(!((key3 === "id") || (key3 === "weight"))){
validate102.errors = [{instancePath:instancePath+"/members/" + i0,schemaPath:"#/properties/members/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema46.properties.members.items,data:data13}];
return false;
break;
}
}
if(_errs31 === errors){
if(data13.id !== undefined){
let data14 = data13.id;
const _errs32 = errors;
if(errors === _errs32){
if(typeof data14 === "string"){
if(!pattern89.test(data14)){
validate102.errors = [{instancePath:instancePath+"/members/" + i0+"/id",schemaPath:"#/properties/members/items/properties/id/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$",parentSchema:schema46.properties.members.items.properties.id,data:data14}];
return false;
}
}
else {
validate102.errors = [{instancePath:instancePath+"/members/" + i0+"/id",schemaPath:"#/properties/members/items/properties/id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema46.properties.members.items.properties.id.type,parentSchema:schema46.properties.members.items.properties.id,data:data14}];
return false;
}
}
var valid5 = _errs32 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data13.weight !== undefined){
let data15 = data13.weight;
const _errs34 = errors;
if(!(((typeof data15 == "number") && (!(data15 % 1) && !isNaN(data15))) && (isFinite(data15)))){
validate102.errors = [{instancePath:instancePath+"/members/" + i0+"/weight",schemaPath:"#/properties/members/items/properties/weight/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema46.properties.members.items.properties.weight.type,parentSchema:schema46.properties.members.items.properties.weight,data:data15}];
return false;
}
if(errors === _errs34){
if((typeof data15 == "number") && (isFinite(data15))){
if(data15 > 1000000000 || isNaN(data15)){
validate102.errors = [{instancePath:instancePath+"/members/" + i0+"/weight",schemaPath:"#/properties/members/items/properties/weight/maximum",keyword:"maximum",params:{comparison: "<=", limit: 1000000000},message:"must be <= 1000000000",schema:1000000000,parentSchema:schema46.properties.members.items.properties.weight,data:data15}];
return false;
}
else {
if(data15 < 1 || isNaN(data15)){
validate102.errors = [{instancePath:instancePath+"/members/" + i0+"/weight",schemaPath:"#/properties/members/items/properties/weight/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema46.properties.members.items.properties.weight,data:data15}];
return false;
}
}
}
}
var valid5 = _errs34 === errors;
}
else {
var valid5 = true;
}
}
}
}
}
else {
validate102.errors = [{instancePath:instancePath+"/members/" + i0,schemaPath:"#/properties/members/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema46.properties.members.items.type,parentSchema:schema46.properties.members.items,data:data13}];
return false;
}
}
var valid4 = _errs29 === errors;
if(!valid4){
break;
}
}
}
}
}
else {
validate102.errors = [{instancePath:instancePath+"/members",schemaPath:"#/properties/members/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema46.properties.members.type,parentSchema:schema46.properties.members,data:data12}];
return false;
}
}
var valid0 = _errs27 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.aggregate !== undefined){
let data16 = data.aggregate;
const _errs36 = errors;
if(errors === _errs36){
if(typeof data16 === "string"){
if(data16.length > 8388608){
validate102.errors = [{instancePath:instancePath+"/aggregate",schemaPath:"#/properties/aggregate/maxLength",keyword:"maxLength",params:{limit: 8388608},message:"must NOT have more than 8388608 characters",schema:8388608,parentSchema:schema46.properties.aggregate,data:data16}];
return false;
}
}
else {
validate102.errors = [{instancePath:instancePath+"/aggregate",schemaPath:"#/properties/aggregate/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema46.properties.aggregate.type,parentSchema:schema46.properties.aggregate,data:data16}];
return false;
}
}
var valid0 = _errs36 === errors;
}
else {
var valid0 = true;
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
validate102.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema46.type,parentSchema:schema46,data}];
return false;
}
}
validate102.errors = vErrors;
return errors === 0;
}
validate102.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema47 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/registry-info.schema.json","title":"registry-info","description":"registry.json: the vendor that publishes this tree, and its public URL.","type":"object","required":["schemaVersion","kind","vendor","origin","release"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"registry"},"vendor":{"type":"string","minLength":1,"maxLength":200},"origin":{"type":"string","maxLength":500,"pattern":"^https?://[^/?#\\s]+(/[^?#\\s]*[^/?#\\s])?$","description":"The public URL, without a trailing slash."},"release":{"type":"integer","minimum":0,"description":"The release number, which increases with every publication."}},"additionalProperties":false};
const pattern118 = new RegExp("^https?://[^/?#\\s]+(/[^?#\\s]*[^/?#\\s])?$", "u");

function validate103(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/registry-info.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate103.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.vendor === undefined) && (missing0 = "vendor"))) || ((data.origin === undefined) && (missing0 = "origin"))) || ((data.release === undefined) && (missing0 = "release"))){
validate103.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema47.required,parentSchema:schema47,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "vendor")) || (key0 === "origin")) || (key0 === "release"))){
validate103.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema47,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate103.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema47.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("registry" !== data1){
validate103.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "registry"},message:"must be equal to constant",schema:"registry",parentSchema:schema47.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.vendor !== undefined){
let data2 = data.vendor;
const _errs4 = errors;
if(errors === _errs4){
if(typeof data2 === "string"){
if(data2.length > 200){
validate103.errors = [{instancePath:instancePath+"/vendor",schemaPath:"#/properties/vendor/maxLength",keyword:"maxLength",params:{limit: 200},message:"must NOT have more than 200 characters",schema:200,parentSchema:schema47.properties.vendor,data:data2}];
return false;
}
else {
if(data2.length < 1){
validate103.errors = [{instancePath:instancePath+"/vendor",schemaPath:"#/properties/vendor/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema47.properties.vendor,data:data2}];
return false;
}
}
}
else {
validate103.errors = [{instancePath:instancePath+"/vendor",schemaPath:"#/properties/vendor/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema47.properties.vendor.type,parentSchema:schema47.properties.vendor,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.origin !== undefined){
let data3 = data.origin;
const _errs6 = errors;
if(errors === _errs6){
if(typeof data3 === "string"){
if(data3.length > 500){
validate103.errors = [{instancePath:instancePath+"/origin",schemaPath:"#/properties/origin/maxLength",keyword:"maxLength",params:{limit: 500},message:"must NOT have more than 500 characters",schema:500,parentSchema:schema47.properties.origin,data:data3}];
return false;
}
else {
if(!pattern118.test(data3)){
validate103.errors = [{instancePath:instancePath+"/origin",schemaPath:"#/properties/origin/pattern",keyword:"pattern",params:{pattern: "^https?://[^/?#\\s]+(/[^?#\\s]*[^/?#\\s])?$"},message:"must match pattern \""+"^https?://[^/?#\\s]+(/[^?#\\s]*[^/?#\\s])?$"+"\"",schema:"^https?://[^/?#\\s]+(/[^?#\\s]*[^/?#\\s])?$",parentSchema:schema47.properties.origin,data:data3}];
return false;
}
}
}
else {
validate103.errors = [{instancePath:instancePath+"/origin",schemaPath:"#/properties/origin/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema47.properties.origin.type,parentSchema:schema47.properties.origin,data:data3}];
return false;
}
}
var valid0 = _errs6 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.release !== undefined){
let data4 = data.release;
const _errs8 = errors;
if(!(((typeof data4 == "number") && (!(data4 % 1) && !isNaN(data4))) && (isFinite(data4)))){
validate103.errors = [{instancePath:instancePath+"/release",schemaPath:"#/properties/release/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema47.properties.release.type,parentSchema:schema47.properties.release,data:data4}];
return false;
}
if(errors === _errs8){
if((typeof data4 == "number") && (isFinite(data4))){
if(data4 < 0 || isNaN(data4)){
validate103.errors = [{instancePath:instancePath+"/release",schemaPath:"#/properties/release/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema47.properties.release,data:data4}];
return false;
}
}
}
var valid0 = _errs8 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
}
}
else {
validate103.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema47.type,parentSchema:schema47,data}];
return false;
}
}
validate103.errors = vErrors;
return errors === 0;
}
validate103.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema48 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/resource-profile.schema.json","title":"resource-profile","description":"The resources that one node needs to run a mechanism.","type":"object","required":["schemaVersion","kind","mechanism","cpuCores","memoryBytes","diskBytes","networkMbps","latencyMs","minNodes","maxNodes"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"resource-profile"},"mechanism":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"A mechanism ID."},"cpuCores":{"type":"number","exclusiveMinimum":0,"maximum":1024,"description":"A number of CPU cores."},"memoryBytes":{"type":"integer","minimum":1048576,"description":"A size in bytes."},"diskBytes":{"type":"integer","minimum":1048576,"description":"A size in bytes."},"networkMbps":{"type":"number","exclusiveMinimum":0,"description":"A bandwidth in Mbit/s."},"latencyMs":{"type":"number","exclusiveMinimum":0,"description":"The highest supported round-trip time between peers, in ms."},"minNodes":{"type":"integer","minimum":1},"maxNodes":{"type":"integer","minimum":0,"description":"0 means that the mechanism has no limit."}},"additionalProperties":false};

function validate104(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/resource-profile.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate104.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((((((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.mechanism === undefined) && (missing0 = "mechanism"))) || ((data.cpuCores === undefined) && (missing0 = "cpuCores"))) || ((data.memoryBytes === undefined) && (missing0 = "memoryBytes"))) || ((data.diskBytes === undefined) && (missing0 = "diskBytes"))) || ((data.networkMbps === undefined) && (missing0 = "networkMbps"))) || ((data.latencyMs === undefined) && (missing0 = "latencyMs"))) || ((data.minNodes === undefined) && (missing0 = "minNodes"))) || ((data.maxNodes === undefined) && (missing0 = "maxNodes"))){
validate104.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema48.required,parentSchema:schema48,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(func1.call(schema48.properties, key0))){
validate104.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema48,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate104.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema48.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("resource-profile" !== data1){
validate104.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "resource-profile"},message:"must be equal to constant",schema:"resource-profile",parentSchema:schema48.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.mechanism !== undefined){
let data2 = data.mechanism;
const _errs4 = errors;
if(errors === _errs4){
if(typeof data2 === "string"){
if(!pattern10.test(data2)){
validate104.errors = [{instancePath:instancePath+"/mechanism",schemaPath:"#/properties/mechanism/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema48.properties.mechanism,data:data2}];
return false;
}
}
else {
validate104.errors = [{instancePath:instancePath+"/mechanism",schemaPath:"#/properties/mechanism/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema48.properties.mechanism.type,parentSchema:schema48.properties.mechanism,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.cpuCores !== undefined){
let data3 = data.cpuCores;
const _errs6 = errors;
if(errors === _errs6){
if((typeof data3 == "number") && (isFinite(data3))){
if(data3 > 1024 || isNaN(data3)){
validate104.errors = [{instancePath:instancePath+"/cpuCores",schemaPath:"#/properties/cpuCores/maximum",keyword:"maximum",params:{comparison: "<=", limit: 1024},message:"must be <= 1024",schema:1024,parentSchema:schema48.properties.cpuCores,data:data3}];
return false;
}
else {
if(data3 <= 0 || isNaN(data3)){
validate104.errors = [{instancePath:instancePath+"/cpuCores",schemaPath:"#/properties/cpuCores/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema48.properties.cpuCores,data:data3}];
return false;
}
}
}
else {
validate104.errors = [{instancePath:instancePath+"/cpuCores",schemaPath:"#/properties/cpuCores/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema48.properties.cpuCores.type,parentSchema:schema48.properties.cpuCores,data:data3}];
return false;
}
}
var valid0 = _errs6 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.memoryBytes !== undefined){
let data4 = data.memoryBytes;
const _errs8 = errors;
if(!(((typeof data4 == "number") && (!(data4 % 1) && !isNaN(data4))) && (isFinite(data4)))){
validate104.errors = [{instancePath:instancePath+"/memoryBytes",schemaPath:"#/properties/memoryBytes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema48.properties.memoryBytes.type,parentSchema:schema48.properties.memoryBytes,data:data4}];
return false;
}
if(errors === _errs8){
if((typeof data4 == "number") && (isFinite(data4))){
if(data4 < 1048576 || isNaN(data4)){
validate104.errors = [{instancePath:instancePath+"/memoryBytes",schemaPath:"#/properties/memoryBytes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1048576},message:"must be >= 1048576",schema:1048576,parentSchema:schema48.properties.memoryBytes,data:data4}];
return false;
}
}
}
var valid0 = _errs8 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.diskBytes !== undefined){
let data5 = data.diskBytes;
const _errs10 = errors;
if(!(((typeof data5 == "number") && (!(data5 % 1) && !isNaN(data5))) && (isFinite(data5)))){
validate104.errors = [{instancePath:instancePath+"/diskBytes",schemaPath:"#/properties/diskBytes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema48.properties.diskBytes.type,parentSchema:schema48.properties.diskBytes,data:data5}];
return false;
}
if(errors === _errs10){
if((typeof data5 == "number") && (isFinite(data5))){
if(data5 < 1048576 || isNaN(data5)){
validate104.errors = [{instancePath:instancePath+"/diskBytes",schemaPath:"#/properties/diskBytes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1048576},message:"must be >= 1048576",schema:1048576,parentSchema:schema48.properties.diskBytes,data:data5}];
return false;
}
}
}
var valid0 = _errs10 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.networkMbps !== undefined){
let data6 = data.networkMbps;
const _errs12 = errors;
if(errors === _errs12){
if((typeof data6 == "number") && (isFinite(data6))){
if(data6 <= 0 || isNaN(data6)){
validate104.errors = [{instancePath:instancePath+"/networkMbps",schemaPath:"#/properties/networkMbps/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema48.properties.networkMbps,data:data6}];
return false;
}
}
else {
validate104.errors = [{instancePath:instancePath+"/networkMbps",schemaPath:"#/properties/networkMbps/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema48.properties.networkMbps.type,parentSchema:schema48.properties.networkMbps,data:data6}];
return false;
}
}
var valid0 = _errs12 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.latencyMs !== undefined){
let data7 = data.latencyMs;
const _errs14 = errors;
if(errors === _errs14){
if((typeof data7 == "number") && (isFinite(data7))){
if(data7 <= 0 || isNaN(data7)){
validate104.errors = [{instancePath:instancePath+"/latencyMs",schemaPath:"#/properties/latencyMs/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema48.properties.latencyMs,data:data7}];
return false;
}
}
else {
validate104.errors = [{instancePath:instancePath+"/latencyMs",schemaPath:"#/properties/latencyMs/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema48.properties.latencyMs.type,parentSchema:schema48.properties.latencyMs,data:data7}];
return false;
}
}
var valid0 = _errs14 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.minNodes !== undefined){
let data8 = data.minNodes;
const _errs16 = errors;
if(!(((typeof data8 == "number") && (!(data8 % 1) && !isNaN(data8))) && (isFinite(data8)))){
validate104.errors = [{instancePath:instancePath+"/minNodes",schemaPath:"#/properties/minNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema48.properties.minNodes.type,parentSchema:schema48.properties.minNodes,data:data8}];
return false;
}
if(errors === _errs16){
if((typeof data8 == "number") && (isFinite(data8))){
if(data8 < 1 || isNaN(data8)){
validate104.errors = [{instancePath:instancePath+"/minNodes",schemaPath:"#/properties/minNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema48.properties.minNodes,data:data8}];
return false;
}
}
}
var valid0 = _errs16 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.maxNodes !== undefined){
let data9 = data.maxNodes;
const _errs18 = errors;
if(!(((typeof data9 == "number") && (!(data9 % 1) && !isNaN(data9))) && (isFinite(data9)))){
validate104.errors = [{instancePath:instancePath+"/maxNodes",schemaPath:"#/properties/maxNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema48.properties.maxNodes.type,parentSchema:schema48.properties.maxNodes,data:data9}];
return false;
}
if(errors === _errs18){
if((typeof data9 == "number") && (isFinite(data9))){
if(data9 < 0 || isNaN(data9)){
validate104.errors = [{instancePath:instancePath+"/maxNodes",schemaPath:"#/properties/maxNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema48.properties.maxNodes,data:data9}];
return false;
}
}
}
var valid0 = _errs18 === errors;
}
else {
var valid0 = true;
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
validate104.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema48.type,parentSchema:schema48,data}];
return false;
}
}
validate104.errors = vErrors;
return errors === 0;
}
validate104.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema49 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/tier-mapping.schema.json","title":"tier-mapping","description":"The seven tiers in order with their node limits, and the lowest tier of each mechanism.","type":"object","required":["schemaVersion","kind","tiers","mechanisms"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"tier-mapping"},"features":{"type":"object","maxProperties":16,"additionalProperties":{"type":"string","maxLength":32},"description":"the lowest tier of each feature of the runtime that not all tiers have"},"tiers":{"type":"array","minItems":7,"maxItems":7,"items":{"type":"object","required":["id","name","maxNodes"],"properties":{"id":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."},"name":{"type":"string","minLength":1,"maxLength":40},"maxNodes":{"type":"integer","minimum":0,"description":"0 means unlimited."}},"additionalProperties":false}},"mechanisms":{"type":"array","minItems":1,"maxItems":64,"items":{"type":"object","required":["number","id","title","guarantee","weight","firstTier"],"properties":{"number":{"type":"integer","minimum":1,"maximum":64},"id":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"A mechanism ID."},"title":{"type":"string","minLength":1,"maxLength":100},"guarantee":{"enum":["total-order","register","causal","convergent","approximate"]},"weight":{"enum":["lightweight","light","moderate","heavy","very-heavy"]},"firstTier":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."}},"additionalProperties":false}}},"additionalProperties":false};

function validate105(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/tier-mapping.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate105.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.tiers === undefined) && (missing0 = "tiers"))) || ((data.mechanisms === undefined) && (missing0 = "mechanisms"))){
validate105.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema49.required,parentSchema:schema49,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "features")) || (key0 === "tiers")) || (key0 === "mechanisms"))){
validate105.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema49,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate105.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema49.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("tier-mapping" !== data1){
validate105.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "tier-mapping"},message:"must be equal to constant",schema:"tier-mapping",parentSchema:schema49.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.features !== undefined){
let data2 = data.features;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
if(Object.keys(data2).length > 16){
validate105.errors = [{instancePath:instancePath+"/features",schemaPath:"#/properties/features/maxProperties",keyword:"maxProperties",params:{limit: 16},message:"must NOT have more than 16 properties",schema:16,parentSchema:schema49.properties.features,data:data2}];
return false;
}
else {
for(const key1 in data2){
let data3 = data2[key1];
const _errs7 = errors;
if(errors === _errs7){
if(typeof data3 === "string"){
if(data3.length > 32){
validate105.errors = [{instancePath:instancePath+"/features/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/features/additionalProperties/maxLength",keyword:"maxLength",params:{limit: 32},message:"must NOT have more than 32 characters",schema:32,parentSchema:schema49.properties.features.additionalProperties,data:data3}];
return false;
}
}
else {
validate105.errors = [{instancePath:instancePath+"/features/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/features/additionalProperties/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema49.properties.features.additionalProperties.type,parentSchema:schema49.properties.features.additionalProperties,data:data3}];
return false;
}
}
var valid1 = _errs7 === errors;
if(!valid1){
break;
}
}
}
}
else {
validate105.errors = [{instancePath:instancePath+"/features",schemaPath:"#/properties/features/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema49.properties.features.type,parentSchema:schema49.properties.features,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.tiers !== undefined){
let data4 = data.tiers;
const _errs9 = errors;
if(errors === _errs9){
if(Array.isArray(data4)){
if(data4.length > 7){
validate105.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/maxItems",keyword:"maxItems",params:{limit: 7},message:"must NOT have more than 7 items",schema:7,parentSchema:schema49.properties.tiers,data:data4}];
return false;
}
else {
if(data4.length < 7){
validate105.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/minItems",keyword:"minItems",params:{limit: 7},message:"must NOT have fewer than 7 items",schema:7,parentSchema:schema49.properties.tiers,data:data4}];
return false;
}
else {
var valid2 = true;
const len0 = data4.length;
for(let i0=0; i0<len0; i0++){
let data5 = data4[i0];
const _errs11 = errors;
if(errors === _errs11){
if(data5 && typeof data5 == "object" && !Array.isArray(data5)){
let missing1;
if((((data5.id === undefined) && (missing1 = "id")) || ((data5.name === undefined) && (missing1 = "name"))) || ((data5.maxNodes === undefined) && (missing1 = "maxNodes"))){
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0,schemaPath:"#/properties/tiers/items/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema49.properties.tiers.items.required,parentSchema:schema49.properties.tiers.items,data:data5}];
return false;
}
else {
const _errs13 = errors;
for(const key2 in data5){
if(!(((key2 === "id") || (key2 === "name")) || (key2 === "maxNodes"))){
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0,schemaPath:"#/properties/tiers/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema49.properties.tiers.items,data:data5}];
return false;
break;
}
}
if(_errs13 === errors){
if(data5.id !== undefined){
let data6 = data5.id;
const _errs14 = errors;
if(!(((((((data6 === "core") || (data6 === "basic")) || (data6 === "pro")) || (data6 === "advanced")) || (data6 === "qm-venture")) || (data6 === "qm-campaign")) || (data6 === "qm-imperium"))){
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0+"/id",schemaPath:"#/properties/tiers/items/properties/id/enum",keyword:"enum",params:{allowedValues: schema49.properties.tiers.items.properties.id.enum},message:"must be equal to one of the allowed values",schema:schema49.properties.tiers.items.properties.id.enum,parentSchema:schema49.properties.tiers.items.properties.id,data:data6}];
return false;
}
var valid3 = _errs14 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data5.name !== undefined){
let data7 = data5.name;
const _errs15 = errors;
if(errors === _errs15){
if(typeof data7 === "string"){
if(data7.length > 40){
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0+"/name",schemaPath:"#/properties/tiers/items/properties/name/maxLength",keyword:"maxLength",params:{limit: 40},message:"must NOT have more than 40 characters",schema:40,parentSchema:schema49.properties.tiers.items.properties.name,data:data7}];
return false;
}
else {
if(data7.length < 1){
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0+"/name",schemaPath:"#/properties/tiers/items/properties/name/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema49.properties.tiers.items.properties.name,data:data7}];
return false;
}
}
}
else {
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0+"/name",schemaPath:"#/properties/tiers/items/properties/name/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema49.properties.tiers.items.properties.name.type,parentSchema:schema49.properties.tiers.items.properties.name,data:data7}];
return false;
}
}
var valid3 = _errs15 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data5.maxNodes !== undefined){
let data8 = data5.maxNodes;
const _errs17 = errors;
if(!(((typeof data8 == "number") && (!(data8 % 1) && !isNaN(data8))) && (isFinite(data8)))){
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0+"/maxNodes",schemaPath:"#/properties/tiers/items/properties/maxNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema49.properties.tiers.items.properties.maxNodes.type,parentSchema:schema49.properties.tiers.items.properties.maxNodes,data:data8}];
return false;
}
if(errors === _errs17){
if((typeof data8 == "number") && (isFinite(data8))){
if(data8 < 0 || isNaN(data8)){
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0+"/maxNodes",schemaPath:"#/properties/tiers/items/properties/maxNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema49.properties.tiers.items.properties.maxNodes,data:data8}];
return false;
}
}
}
var valid3 = _errs17 === errors;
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
validate105.errors = [{instancePath:instancePath+"/tiers/" + i0,schemaPath:"#/properties/tiers/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema49.properties.tiers.items.type,parentSchema:schema49.properties.tiers.items,data:data5}];
return false;
}
}
var valid2 = _errs11 === errors;
if(!valid2){
break;
}
}
}
}
}
else {
validate105.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema49.properties.tiers.type,parentSchema:schema49.properties.tiers,data:data4}];
return false;
}
}
var valid0 = _errs9 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.mechanisms !== undefined){
let data9 = data.mechanisms;
const _errs19 = errors;
if(errors === _errs19){
if(Array.isArray(data9)){
if(data9.length > 64){
validate105.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/maxItems",keyword:"maxItems",params:{limit: 64},message:"must NOT have more than 64 items",schema:64,parentSchema:schema49.properties.mechanisms,data:data9}];
return false;
}
else {
if(data9.length < 1){
validate105.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema49.properties.mechanisms,data:data9}];
return false;
}
else {
var valid4 = true;
const len1 = data9.length;
for(let i1=0; i1<len1; i1++){
let data10 = data9[i1];
const _errs21 = errors;
if(errors === _errs21){
if(data10 && typeof data10 == "object" && !Array.isArray(data10)){
let missing2;
if(((((((data10.number === undefined) && (missing2 = "number")) || ((data10.id === undefined) && (missing2 = "id"))) || ((data10.title === undefined) && (missing2 = "title"))) || ((data10.guarantee === undefined) && (missing2 = "guarantee"))) || ((data10.weight === undefined) && (missing2 = "weight"))) || ((data10.firstTier === undefined) && (missing2 = "firstTier"))){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1,schemaPath:"#/properties/mechanisms/items/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema49.properties.mechanisms.items.required,parentSchema:schema49.properties.mechanisms.items,data:data10}];
return false;
}
else {
const _errs23 = errors;
for(const key3 in data10){
if(!((((((key3 === "number") || (key3 === "id")) || (key3 === "title")) || (key3 === "guarantee")) || (key3 === "weight")) || (key3 === "firstTier"))){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1,schemaPath:"#/properties/mechanisms/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema49.properties.mechanisms.items,data:data10}];
return false;
break;
}
}
if(_errs23 === errors){
if(data10.number !== undefined){
let data11 = data10.number;
const _errs24 = errors;
if(!(((typeof data11 == "number") && (!(data11 % 1) && !isNaN(data11))) && (isFinite(data11)))){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/number",schemaPath:"#/properties/mechanisms/items/properties/number/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema49.properties.mechanisms.items.properties.number.type,parentSchema:schema49.properties.mechanisms.items.properties.number,data:data11}];
return false;
}
if(errors === _errs24){
if((typeof data11 == "number") && (isFinite(data11))){
if(data11 > 64 || isNaN(data11)){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/number",schemaPath:"#/properties/mechanisms/items/properties/number/maximum",keyword:"maximum",params:{comparison: "<=", limit: 64},message:"must be <= 64",schema:64,parentSchema:schema49.properties.mechanisms.items.properties.number,data:data11}];
return false;
}
else {
if(data11 < 1 || isNaN(data11)){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/number",schemaPath:"#/properties/mechanisms/items/properties/number/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema49.properties.mechanisms.items.properties.number,data:data11}];
return false;
}
}
}
}
var valid5 = _errs24 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.id !== undefined){
let data12 = data10.id;
const _errs26 = errors;
if(errors === _errs26){
if(typeof data12 === "string"){
if(!pattern10.test(data12)){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/id",schemaPath:"#/properties/mechanisms/items/properties/id/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema49.properties.mechanisms.items.properties.id,data:data12}];
return false;
}
}
else {
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/id",schemaPath:"#/properties/mechanisms/items/properties/id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema49.properties.mechanisms.items.properties.id.type,parentSchema:schema49.properties.mechanisms.items.properties.id,data:data12}];
return false;
}
}
var valid5 = _errs26 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.title !== undefined){
let data13 = data10.title;
const _errs28 = errors;
if(errors === _errs28){
if(typeof data13 === "string"){
if(data13.length > 100){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/title",schemaPath:"#/properties/mechanisms/items/properties/title/maxLength",keyword:"maxLength",params:{limit: 100},message:"must NOT have more than 100 characters",schema:100,parentSchema:schema49.properties.mechanisms.items.properties.title,data:data13}];
return false;
}
else {
if(data13.length < 1){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/title",schemaPath:"#/properties/mechanisms/items/properties/title/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema49.properties.mechanisms.items.properties.title,data:data13}];
return false;
}
}
}
else {
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/title",schemaPath:"#/properties/mechanisms/items/properties/title/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema49.properties.mechanisms.items.properties.title.type,parentSchema:schema49.properties.mechanisms.items.properties.title,data:data13}];
return false;
}
}
var valid5 = _errs28 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.guarantee !== undefined){
let data14 = data10.guarantee;
const _errs30 = errors;
if(!(((((data14 === "total-order") || (data14 === "register")) || (data14 === "causal")) || (data14 === "convergent")) || (data14 === "approximate"))){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/guarantee",schemaPath:"#/properties/mechanisms/items/properties/guarantee/enum",keyword:"enum",params:{allowedValues: schema49.properties.mechanisms.items.properties.guarantee.enum},message:"must be equal to one of the allowed values",schema:schema49.properties.mechanisms.items.properties.guarantee.enum,parentSchema:schema49.properties.mechanisms.items.properties.guarantee,data:data14}];
return false;
}
var valid5 = _errs30 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.weight !== undefined){
let data15 = data10.weight;
const _errs31 = errors;
if(!(((((data15 === "lightweight") || (data15 === "light")) || (data15 === "moderate")) || (data15 === "heavy")) || (data15 === "very-heavy"))){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/weight",schemaPath:"#/properties/mechanisms/items/properties/weight/enum",keyword:"enum",params:{allowedValues: schema49.properties.mechanisms.items.properties.weight.enum},message:"must be equal to one of the allowed values",schema:schema49.properties.mechanisms.items.properties.weight.enum,parentSchema:schema49.properties.mechanisms.items.properties.weight,data:data15}];
return false;
}
var valid5 = _errs31 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.firstTier !== undefined){
let data16 = data10.firstTier;
const _errs32 = errors;
if(!(((((((data16 === "core") || (data16 === "basic")) || (data16 === "pro")) || (data16 === "advanced")) || (data16 === "qm-venture")) || (data16 === "qm-campaign")) || (data16 === "qm-imperium"))){
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/firstTier",schemaPath:"#/properties/mechanisms/items/properties/firstTier/enum",keyword:"enum",params:{allowedValues: schema49.properties.mechanisms.items.properties.firstTier.enum},message:"must be equal to one of the allowed values",schema:schema49.properties.mechanisms.items.properties.firstTier.enum,parentSchema:schema49.properties.mechanisms.items.properties.firstTier,data:data16}];
return false;
}
var valid5 = _errs32 === errors;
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
else {
validate105.errors = [{instancePath:instancePath+"/mechanisms/" + i1,schemaPath:"#/properties/mechanisms/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema49.properties.mechanisms.items.type,parentSchema:schema49.properties.mechanisms.items,data:data10}];
return false;
}
}
var valid4 = _errs21 === errors;
if(!valid4){
break;
}
}
}
}
}
else {
validate105.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema49.properties.mechanisms.type,parentSchema:schema49.properties.mechanisms,data:data9}];
return false;
}
}
var valid0 = _errs19 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
}
}
else {
validate105.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema49.type,parentSchema:schema49,data}];
return false;
}
}
validate105.errors = vErrors;
return errors === 0;
}
validate105.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema50 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/tier-overrides.schema.json","title":"tier-overrides","description":"Per-tier overrides of the mechanisms' default configuration.","type":"object","required":["schemaVersion","kind","tiers"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"tier-overrides"},"tiers":{"type":"object","required":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"properties":{"core":{"$ref":"#/$defs/mechanisms"},"basic":{"$ref":"#/$defs/mechanisms"},"pro":{"$ref":"#/$defs/mechanisms"},"advanced":{"$ref":"#/$defs/mechanisms"},"qm-venture":{"$ref":"#/$defs/mechanisms"},"qm-campaign":{"$ref":"#/$defs/mechanisms"},"qm-imperium":{"$ref":"#/$defs/mechanisms"}},"additionalProperties":false}},"additionalProperties":false,"$defs":{"mechanisms":{"type":"object","propertyNames":{"pattern":"^[a-z][a-z0-9-]{0,63}$"},"additionalProperties":{"type":"object","maxProperties":64,"propertyNames":{"pattern":"^[a-z][A-Za-z0-9]{0,63}$"},"additionalProperties":{"type":["string","number","boolean"]},"description":"The configuration keys of the mechanism."}}}};
const schema51 = {"type":"object","propertyNames":{"pattern":"^[a-z][a-z0-9-]{0,63}$"},"additionalProperties":{"type":"object","maxProperties":64,"propertyNames":{"pattern":"^[a-z][A-Za-z0-9]{0,63}$"},"additionalProperties":{"type":["string","number","boolean"]},"description":"The configuration keys of the mechanism."}};

function validate107(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
let vErrors = null;
let errors = 0;
const evaluated0 = validate107.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
for(const key0 in data){
const _errs1 = errors;
if(typeof key0 === "string"){
if(!pattern10.test(key0)){
const err0 = {instancePath,schemaPath:"#/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema51.propertyNames,data:key0,propertyName:key0};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
var valid0 = _errs1 === errors;
if(!valid0){
const err1 = {instancePath,schemaPath:"#/propertyNames",keyword:"propertyNames",params:{propertyName: key0},message:"property name must be valid",schema:schema51.propertyNames,parentSchema:schema51,data};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
validate107.errors = vErrors;
return false;
break;
}
}
if(valid0){
for(const key1 in data){
let data0 = data[key1];
const _errs3 = errors;
if(errors === _errs3){
if(data0 && typeof data0 == "object" && !Array.isArray(data0)){
if(Object.keys(data0).length > 64){
validate107.errors = [{instancePath:instancePath+"/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/additionalProperties/maxProperties",keyword:"maxProperties",params:{limit: 64},message:"must NOT have more than 64 properties",schema:64,parentSchema:schema51.additionalProperties,data:data0}];
return false;
}
else {
for(const key2 in data0){
const _errs5 = errors;
if(typeof key2 === "string"){
if(!pattern43.test(key2)){
const err2 = {instancePath:instancePath+"/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/additionalProperties/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][A-Za-z0-9]{0,63}$"},message:"must match pattern \""+"^[a-z][A-Za-z0-9]{0,63}$"+"\"",schema:"^[a-z][A-Za-z0-9]{0,63}$",parentSchema:schema51.additionalProperties.propertyNames,data:key2,propertyName:key2};
if(vErrors === null){
vErrors = [err2];
}
else {
vErrors.push(err2);
}
errors++;
}
}
var valid2 = _errs5 === errors;
if(!valid2){
const err3 = {instancePath:instancePath+"/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/additionalProperties/propertyNames",keyword:"propertyNames",params:{propertyName: key2},message:"property name must be valid",schema:schema51.additionalProperties.propertyNames,parentSchema:schema51.additionalProperties,data:data0};
if(vErrors === null){
vErrors = [err3];
}
else {
vErrors.push(err3);
}
errors++;
validate107.errors = vErrors;
return false;
break;
}
}
if(valid2){
for(const key3 in data0){
let data1 = data0[key3];
const _errs7 = errors;
if(((typeof data1 !== "string") && (!((typeof data1 == "number") && (isFinite(data1))))) && (typeof data1 !== "boolean")){
validate107.errors = [{instancePath:instancePath+"/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + key3.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/additionalProperties/additionalProperties/type",keyword:"type",params:{type: schema51.additionalProperties.additionalProperties.type},message:"must be string,number,boolean",schema:schema51.additionalProperties.additionalProperties.type,parentSchema:schema51.additionalProperties.additionalProperties,data:data1}];
return false;
}
var valid3 = _errs7 === errors;
if(!valid3){
break;
}
}
}
}
}
else {
validate107.errors = [{instancePath:instancePath+"/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/additionalProperties/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema51.additionalProperties.type,parentSchema:schema51.additionalProperties,data:data0}];
return false;
}
}
var valid1 = _errs3 === errors;
if(!valid1){
break;
}
}
}
}
else {
validate107.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema51.type,parentSchema:schema51,data}];
return false;
}
}
validate107.errors = vErrors;
return errors === 0;
}
validate107.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


function validate106(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/tier-overrides.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate106.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.tiers === undefined) && (missing0 = "tiers"))){
validate106.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema50.required,parentSchema:schema50,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "tiers"))){
validate106.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema50,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate106.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema50.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("tier-overrides" !== data1){
validate106.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "tier-overrides"},message:"must be equal to constant",schema:"tier-overrides",parentSchema:schema50.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.tiers !== undefined){
let data2 = data.tiers;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
let missing1;
if((((((((data2.core === undefined) && (missing1 = "core")) || ((data2.basic === undefined) && (missing1 = "basic"))) || ((data2.pro === undefined) && (missing1 = "pro"))) || ((data2.advanced === undefined) && (missing1 = "advanced"))) || ((data2["qm-venture"] === undefined) && (missing1 = "qm-venture"))) || ((data2["qm-campaign"] === undefined) && (missing1 = "qm-campaign"))) || ((data2["qm-imperium"] === undefined) && (missing1 = "qm-imperium"))){
validate106.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema50.properties.tiers.required,parentSchema:schema50.properties.tiers,data:data2}];
return false;
}
else {
const _errs6 = errors;
for(const key1 in data2){
if(!(((((((key1 === "core") || (key1 === "basic")) || (key1 === "pro")) || (key1 === "advanced")) || (key1 === "qm-venture")) || (key1 === "qm-campaign")) || (key1 === "qm-imperium"))){
validate106.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema50.properties.tiers,data:data2}];
return false;
break;
}
}
if(_errs6 === errors){
if(data2.core !== undefined){
const _errs7 = errors;
if(!(validate107(data2.core, {instancePath:instancePath+"/tiers/core",parentData:data2,parentDataProperty:"core",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate107.errors : vErrors.concat(validate107.errors);
errors = vErrors.length;
}
var valid1 = _errs7 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data2.basic !== undefined){
const _errs8 = errors;
if(!(validate107(data2.basic, {instancePath:instancePath+"/tiers/basic",parentData:data2,parentDataProperty:"basic",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate107.errors : vErrors.concat(validate107.errors);
errors = vErrors.length;
}
var valid1 = _errs8 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data2.pro !== undefined){
const _errs9 = errors;
if(!(validate107(data2.pro, {instancePath:instancePath+"/tiers/pro",parentData:data2,parentDataProperty:"pro",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate107.errors : vErrors.concat(validate107.errors);
errors = vErrors.length;
}
var valid1 = _errs9 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data2.advanced !== undefined){
const _errs10 = errors;
if(!(validate107(data2.advanced, {instancePath:instancePath+"/tiers/advanced",parentData:data2,parentDataProperty:"advanced",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate107.errors : vErrors.concat(validate107.errors);
errors = vErrors.length;
}
var valid1 = _errs10 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data2["qm-venture"] !== undefined){
const _errs11 = errors;
if(!(validate107(data2["qm-venture"], {instancePath:instancePath+"/tiers/qm-venture",parentData:data2,parentDataProperty:"qm-venture",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate107.errors : vErrors.concat(validate107.errors);
errors = vErrors.length;
}
var valid1 = _errs11 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data2["qm-campaign"] !== undefined){
const _errs12 = errors;
if(!(validate107(data2["qm-campaign"], {instancePath:instancePath+"/tiers/qm-campaign",parentData:data2,parentDataProperty:"qm-campaign",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate107.errors : vErrors.concat(validate107.errors);
errors = vErrors.length;
}
var valid1 = _errs12 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data2["qm-imperium"] !== undefined){
const _errs13 = errors;
if(!(validate107(data2["qm-imperium"], {instancePath:instancePath+"/tiers/qm-imperium",parentData:data2,parentDataProperty:"qm-imperium",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate107.errors : vErrors.concat(validate107.errors);
errors = vErrors.length;
}
var valid1 = _errs13 === errors;
}
else {
var valid1 = true;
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
validate106.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema50.properties.tiers.type,parentSchema:schema50.properties.tiers,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
else {
validate106.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema50.type,parentSchema:schema50,data}];
return false;
}
}
validate106.errors = vErrors;
return errors === 0;
}
validate106.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema52 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/tier-source.schema.json","title":"tier-source","description":"The vendor's definition of one tier.","type":"object","required":["schemaVersion","kind","id","audience","support","evidence"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"tier-source"},"id":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."},"audience":{"type":"string","minLength":1,"maxLength":200},"support":{"type":"string","minLength":1,"maxLength":500},"evidence":{"type":"object","required":["bundle","provenance","license"],"properties":{"bundle":{"const":true,"description":"A signature bundle is always required."},"provenance":{"type":"boolean"},"license":{"type":"boolean"}},"additionalProperties":false}},"additionalProperties":false};

function validate115(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/tier-source.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate115.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.id === undefined) && (missing0 = "id"))) || ((data.audience === undefined) && (missing0 = "audience"))) || ((data.support === undefined) && (missing0 = "support"))) || ((data.evidence === undefined) && (missing0 = "evidence"))){
validate115.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema52.required,parentSchema:schema52,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!((((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "id")) || (key0 === "audience")) || (key0 === "support")) || (key0 === "evidence"))){
validate115.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema52,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate115.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema52.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("tier-source" !== data1){
validate115.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "tier-source"},message:"must be equal to constant",schema:"tier-source",parentSchema:schema52.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.id !== undefined){
let data2 = data.id;
const _errs4 = errors;
if(!(((((((data2 === "core") || (data2 === "basic")) || (data2 === "pro")) || (data2 === "advanced")) || (data2 === "qm-venture")) || (data2 === "qm-campaign")) || (data2 === "qm-imperium"))){
validate115.errors = [{instancePath:instancePath+"/id",schemaPath:"#/properties/id/enum",keyword:"enum",params:{allowedValues: schema52.properties.id.enum},message:"must be equal to one of the allowed values",schema:schema52.properties.id.enum,parentSchema:schema52.properties.id,data:data2}];
return false;
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.audience !== undefined){
let data3 = data.audience;
const _errs5 = errors;
if(errors === _errs5){
if(typeof data3 === "string"){
if(data3.length > 200){
validate115.errors = [{instancePath:instancePath+"/audience",schemaPath:"#/properties/audience/maxLength",keyword:"maxLength",params:{limit: 200},message:"must NOT have more than 200 characters",schema:200,parentSchema:schema52.properties.audience,data:data3}];
return false;
}
else {
if(data3.length < 1){
validate115.errors = [{instancePath:instancePath+"/audience",schemaPath:"#/properties/audience/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema52.properties.audience,data:data3}];
return false;
}
}
}
else {
validate115.errors = [{instancePath:instancePath+"/audience",schemaPath:"#/properties/audience/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema52.properties.audience.type,parentSchema:schema52.properties.audience,data:data3}];
return false;
}
}
var valid0 = _errs5 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.support !== undefined){
let data4 = data.support;
const _errs7 = errors;
if(errors === _errs7){
if(typeof data4 === "string"){
if(data4.length > 500){
validate115.errors = [{instancePath:instancePath+"/support",schemaPath:"#/properties/support/maxLength",keyword:"maxLength",params:{limit: 500},message:"must NOT have more than 500 characters",schema:500,parentSchema:schema52.properties.support,data:data4}];
return false;
}
else {
if(data4.length < 1){
validate115.errors = [{instancePath:instancePath+"/support",schemaPath:"#/properties/support/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema52.properties.support,data:data4}];
return false;
}
}
}
else {
validate115.errors = [{instancePath:instancePath+"/support",schemaPath:"#/properties/support/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema52.properties.support.type,parentSchema:schema52.properties.support,data:data4}];
return false;
}
}
var valid0 = _errs7 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.evidence !== undefined){
let data5 = data.evidence;
const _errs9 = errors;
if(errors === _errs9){
if(data5 && typeof data5 == "object" && !Array.isArray(data5)){
let missing1;
if((((data5.bundle === undefined) && (missing1 = "bundle")) || ((data5.provenance === undefined) && (missing1 = "provenance"))) || ((data5.license === undefined) && (missing1 = "license"))){
validate115.errors = [{instancePath:instancePath+"/evidence",schemaPath:"#/properties/evidence/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema52.properties.evidence.required,parentSchema:schema52.properties.evidence,data:data5}];
return false;
}
else {
const _errs11 = errors;
for(const key1 in data5){
if(!(((key1 === "bundle") || (key1 === "provenance")) || (key1 === "license"))){
validate115.errors = [{instancePath:instancePath+"/evidence",schemaPath:"#/properties/evidence/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema52.properties.evidence,data:data5}];
return false;
break;
}
}
if(_errs11 === errors){
if(data5.bundle !== undefined){
let data6 = data5.bundle;
const _errs12 = errors;
if(true !== data6){
validate115.errors = [{instancePath:instancePath+"/evidence/bundle",schemaPath:"#/properties/evidence/properties/bundle/const",keyword:"const",params:{allowedValue: true},message:"must be equal to constant",schema:true,parentSchema:schema52.properties.evidence.properties.bundle,data:data6}];
return false;
}
var valid1 = _errs12 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data5.provenance !== undefined){
let data7 = data5.provenance;
const _errs13 = errors;
if(typeof data7 !== "boolean"){
validate115.errors = [{instancePath:instancePath+"/evidence/provenance",schemaPath:"#/properties/evidence/properties/provenance/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema52.properties.evidence.properties.provenance.type,parentSchema:schema52.properties.evidence.properties.provenance,data:data7}];
return false;
}
var valid1 = _errs13 === errors;
}
else {
var valid1 = true;
}
if(valid1){
if(data5.license !== undefined){
let data8 = data5.license;
const _errs15 = errors;
if(typeof data8 !== "boolean"){
validate115.errors = [{instancePath:instancePath+"/evidence/license",schemaPath:"#/properties/evidence/properties/license/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema52.properties.evidence.properties.license.type,parentSchema:schema52.properties.evidence.properties.license,data:data8}];
return false;
}
var valid1 = _errs15 === errors;
}
else {
var valid1 = true;
}
}
}
}
}
}
else {
validate115.errors = [{instancePath:instancePath+"/evidence",schemaPath:"#/properties/evidence/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema52.properties.evidence.type,parentSchema:schema52.properties.evidence,data:data5}];
return false;
}
}
var valid0 = _errs9 === errors;
}
else {
var valid0 = true;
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
validate115.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema52.type,parentSchema:schema52,data}];
return false;
}
}
validate115.errors = vErrors;
return errors === 0;
}
validate115.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema53 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/tier-view.schema.json","title":"tier-view","description":"views/<slug>.json: the package versions that are promoted to a tier.","type":"object","required":["schemaVersion","kind","tier","packages"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"tier-view"},"tier":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."},"packages":{"type":"object","maxProperties":1024,"propertyNames":{"pattern":"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"},"additionalProperties":{"type":"array","maxItems":4096,"uniqueItems":true,"items":{"type":"string","maxLength":64,"pattern":"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$","description":"A semver version without build metadata."}}}},"additionalProperties":false};

function validate116(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/tier-view.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate116.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.tier === undefined) && (missing0 = "tier"))) || ((data.packages === undefined) && (missing0 = "packages"))){
validate116.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema53.required,parentSchema:schema53,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "tier")) || (key0 === "packages"))){
validate116.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema53,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate116.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema53.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("tier-view" !== data1){
validate116.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "tier-view"},message:"must be equal to constant",schema:"tier-view",parentSchema:schema53.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.tier !== undefined){
let data2 = data.tier;
const _errs4 = errors;
if(!(((((((data2 === "core") || (data2 === "basic")) || (data2 === "pro")) || (data2 === "advanced")) || (data2 === "qm-venture")) || (data2 === "qm-campaign")) || (data2 === "qm-imperium"))){
validate116.errors = [{instancePath:instancePath+"/tier",schemaPath:"#/properties/tier/enum",keyword:"enum",params:{allowedValues: schema53.properties.tier.enum},message:"must be equal to one of the allowed values",schema:schema53.properties.tier.enum,parentSchema:schema53.properties.tier,data:data2}];
return false;
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.packages !== undefined){
let data3 = data.packages;
const _errs5 = errors;
if(errors === _errs5){
if(data3 && typeof data3 == "object" && !Array.isArray(data3)){
if(Object.keys(data3).length > 1024){
validate116.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/maxProperties",keyword:"maxProperties",params:{limit: 1024},message:"must NOT have more than 1024 properties",schema:1024,parentSchema:schema53.properties.packages,data:data3}];
return false;
}
else {
for(const key1 in data3){
const _errs7 = errors;
if(typeof key1 === "string"){
if(!pattern8.test(key1)){
const err0 = {instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/propertyNames/pattern",keyword:"pattern",params:{pattern: "^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"},message:"must match pattern \""+"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$"+"\"",schema:"^@[a-z0-9][a-z0-9-]{0,63}/[a-z0-9][a-z0-9-]{0,100}$",parentSchema:schema53.properties.packages.propertyNames,data:key1,propertyName:key1};
if(vErrors === null){
vErrors = [err0];
}
else {
vErrors.push(err0);
}
errors++;
}
}
var valid1 = _errs7 === errors;
if(!valid1){
const err1 = {instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/propertyNames",keyword:"propertyNames",params:{propertyName: key1},message:"property name must be valid",schema:schema53.properties.packages.propertyNames,parentSchema:schema53.properties.packages,data:data3};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
validate116.errors = vErrors;
return false;
break;
}
}
if(valid1){
for(const key2 in data3){
let data4 = data3[key2];
const _errs9 = errors;
if(errors === _errs9){
if(Array.isArray(data4)){
if(data4.length > 4096){
validate116.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/maxItems",keyword:"maxItems",params:{limit: 4096},message:"must NOT have more than 4096 items",schema:4096,parentSchema:schema53.properties.packages.additionalProperties,data:data4}];
return false;
}
else {
var valid3 = true;
const len0 = data4.length;
for(let i0=0; i0<len0; i0++){
let data5 = data4[i0];
const _errs11 = errors;
if(errors === _errs11){
if(typeof data5 === "string"){
if(data5.length > 64){
validate116.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0,schemaPath:"#/properties/packages/additionalProperties/items/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema53.properties.packages.additionalProperties.items,data:data5}];
return false;
}
else {
if(!pattern9.test(data5)){
validate116.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0,schemaPath:"#/properties/packages/additionalProperties/items/pattern",keyword:"pattern",params:{pattern: "^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$"},message:"must match pattern \""+"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$"+"\"",schema:"^(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})\\.(0|[1-9]\\d{0,9})(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$",parentSchema:schema53.properties.packages.additionalProperties.items,data:data5}];
return false;
}
}
}
else {
validate116.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + i0,schemaPath:"#/properties/packages/additionalProperties/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema53.properties.packages.additionalProperties.items.type,parentSchema:schema53.properties.packages.additionalProperties.items,data:data5}];
return false;
}
}
var valid3 = _errs11 === errors;
if(!valid3){
break;
}
}
if(valid3){
let i1 = data4.length;
let j0;
if(i1 > 1){
const indices0 = {};
for(;i1--;){
let item0 = data4[i1];
if(typeof item0 !== "string"){
continue;
}
if(typeof indices0[item0] == "number"){
j0 = indices0[item0];
validate116.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/uniqueItems",keyword:"uniqueItems",params:{i: i1, j: j0},message:"must NOT have duplicate items (items ## "+j0+" and "+i1+" are identical)",schema:true,parentSchema:schema53.properties.packages.additionalProperties,data:data4}];
return false;
break;
}
indices0[item0] = i1;
}
}
}
}
}
else {
validate116.errors = [{instancePath:instancePath+"/packages/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema53.properties.packages.additionalProperties.type,parentSchema:schema53.properties.packages.additionalProperties,data:data4}];
return false;
}
}
var valid2 = _errs9 === errors;
if(!valid2){
break;
}
}
}
}
}
else {
validate116.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema53.properties.packages.type,parentSchema:schema53.properties.packages,data:data3}];
return false;
}
}
var valid0 = _errs5 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
}
else {
validate116.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema53.type,parentSchema:schema53,data}];
return false;
}
}
validate116.errors = vErrors;
return errors === 0;
}
validate116.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema54 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/validation-rules.schema.json","title":"validation-rules","description":"Consistency rules across manifest files, and between the keys of a configuration.","type":"object","required":["schemaVersion","kind","catalog","configuration"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"validation-rules"},"catalog":{"type":"array","items":{"type":"object","required":["check"],"properties":{"check":{"enum":["tier-has","tiers-grow","profile-order","profile-range","byzantine-nodes"]},"tier":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."},"mechanisms":{"type":"integer","minimum":0},"maxNodes":{"type":"integer","minimum":0},"minNodes":{"type":"integer","minimum":1},"field":{"enum":["maxNodes","evidence","cpuCores","memoryBytes"]},"why":{"type":"string","minLength":1,"maxLength":200}},"additionalProperties":false}},"configuration":{"type":"array","items":{"type":"object","required":["mechanism","key","atLeast","times","why"],"properties":{"mechanism":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"A mechanism ID."},"key":{"type":"string","minLength":1,"maxLength":64},"atLeast":{"type":"number","exclusiveMinimum":0},"times":{"type":"string","minLength":1,"maxLength":64},"why":{"type":"string","minLength":1,"maxLength":200}},"additionalProperties":false}}},"additionalProperties":false};

function validate117(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/validation-rules.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate117.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.catalog === undefined) && (missing0 = "catalog"))) || ((data.configuration === undefined) && (missing0 = "configuration"))){
validate117.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema54.required,parentSchema:schema54,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "catalog")) || (key0 === "configuration"))){
validate117.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema54,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate117.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema54.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("validation-rules" !== data1){
validate117.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "validation-rules"},message:"must be equal to constant",schema:"validation-rules",parentSchema:schema54.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.catalog !== undefined){
let data2 = data.catalog;
const _errs4 = errors;
if(errors === _errs4){
if(Array.isArray(data2)){
var valid1 = true;
const len0 = data2.length;
for(let i0=0; i0<len0; i0++){
let data3 = data2[i0];
const _errs6 = errors;
if(errors === _errs6){
if(data3 && typeof data3 == "object" && !Array.isArray(data3)){
let missing1;
if((data3.check === undefined) && (missing1 = "check")){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0,schemaPath:"#/properties/catalog/items/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema54.properties.catalog.items.required,parentSchema:schema54.properties.catalog.items,data:data3}];
return false;
}
else {
const _errs8 = errors;
for(const key1 in data3){
if(!(((((((key1 === "check") || (key1 === "tier")) || (key1 === "mechanisms")) || (key1 === "maxNodes")) || (key1 === "minNodes")) || (key1 === "field")) || (key1 === "why"))){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0,schemaPath:"#/properties/catalog/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key1},message:"must NOT have additional properties",schema:false,parentSchema:schema54.properties.catalog.items,data:data3}];
return false;
break;
}
}
if(_errs8 === errors){
if(data3.check !== undefined){
let data4 = data3.check;
const _errs9 = errors;
if(!(((((data4 === "tier-has") || (data4 === "tiers-grow")) || (data4 === "profile-order")) || (data4 === "profile-range")) || (data4 === "byzantine-nodes"))){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/check",schemaPath:"#/properties/catalog/items/properties/check/enum",keyword:"enum",params:{allowedValues: schema54.properties.catalog.items.properties.check.enum},message:"must be equal to one of the allowed values",schema:schema54.properties.catalog.items.properties.check.enum,parentSchema:schema54.properties.catalog.items.properties.check,data:data4}];
return false;
}
var valid2 = _errs9 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data3.tier !== undefined){
let data5 = data3.tier;
const _errs10 = errors;
if(!(((((((data5 === "core") || (data5 === "basic")) || (data5 === "pro")) || (data5 === "advanced")) || (data5 === "qm-venture")) || (data5 === "qm-campaign")) || (data5 === "qm-imperium"))){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/tier",schemaPath:"#/properties/catalog/items/properties/tier/enum",keyword:"enum",params:{allowedValues: schema54.properties.catalog.items.properties.tier.enum},message:"must be equal to one of the allowed values",schema:schema54.properties.catalog.items.properties.tier.enum,parentSchema:schema54.properties.catalog.items.properties.tier,data:data5}];
return false;
}
var valid2 = _errs10 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data3.mechanisms !== undefined){
let data6 = data3.mechanisms;
const _errs11 = errors;
if(!(((typeof data6 == "number") && (!(data6 % 1) && !isNaN(data6))) && (isFinite(data6)))){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/mechanisms",schemaPath:"#/properties/catalog/items/properties/mechanisms/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema54.properties.catalog.items.properties.mechanisms.type,parentSchema:schema54.properties.catalog.items.properties.mechanisms,data:data6}];
return false;
}
if(errors === _errs11){
if((typeof data6 == "number") && (isFinite(data6))){
if(data6 < 0 || isNaN(data6)){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/mechanisms",schemaPath:"#/properties/catalog/items/properties/mechanisms/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema54.properties.catalog.items.properties.mechanisms,data:data6}];
return false;
}
}
}
var valid2 = _errs11 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data3.maxNodes !== undefined){
let data7 = data3.maxNodes;
const _errs13 = errors;
if(!(((typeof data7 == "number") && (!(data7 % 1) && !isNaN(data7))) && (isFinite(data7)))){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/maxNodes",schemaPath:"#/properties/catalog/items/properties/maxNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema54.properties.catalog.items.properties.maxNodes.type,parentSchema:schema54.properties.catalog.items.properties.maxNodes,data:data7}];
return false;
}
if(errors === _errs13){
if((typeof data7 == "number") && (isFinite(data7))){
if(data7 < 0 || isNaN(data7)){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/maxNodes",schemaPath:"#/properties/catalog/items/properties/maxNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema54.properties.catalog.items.properties.maxNodes,data:data7}];
return false;
}
}
}
var valid2 = _errs13 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data3.minNodes !== undefined){
let data8 = data3.minNodes;
const _errs15 = errors;
if(!(((typeof data8 == "number") && (!(data8 % 1) && !isNaN(data8))) && (isFinite(data8)))){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/minNodes",schemaPath:"#/properties/catalog/items/properties/minNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema54.properties.catalog.items.properties.minNodes.type,parentSchema:schema54.properties.catalog.items.properties.minNodes,data:data8}];
return false;
}
if(errors === _errs15){
if((typeof data8 == "number") && (isFinite(data8))){
if(data8 < 1 || isNaN(data8)){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/minNodes",schemaPath:"#/properties/catalog/items/properties/minNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema54.properties.catalog.items.properties.minNodes,data:data8}];
return false;
}
}
}
var valid2 = _errs15 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data3.field !== undefined){
let data9 = data3.field;
const _errs17 = errors;
if(!((((data9 === "maxNodes") || (data9 === "evidence")) || (data9 === "cpuCores")) || (data9 === "memoryBytes"))){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/field",schemaPath:"#/properties/catalog/items/properties/field/enum",keyword:"enum",params:{allowedValues: schema54.properties.catalog.items.properties.field.enum},message:"must be equal to one of the allowed values",schema:schema54.properties.catalog.items.properties.field.enum,parentSchema:schema54.properties.catalog.items.properties.field,data:data9}];
return false;
}
var valid2 = _errs17 === errors;
}
else {
var valid2 = true;
}
if(valid2){
if(data3.why !== undefined){
let data10 = data3.why;
const _errs18 = errors;
if(errors === _errs18){
if(typeof data10 === "string"){
if(data10.length > 200){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/why",schemaPath:"#/properties/catalog/items/properties/why/maxLength",keyword:"maxLength",params:{limit: 200},message:"must NOT have more than 200 characters",schema:200,parentSchema:schema54.properties.catalog.items.properties.why,data:data10}];
return false;
}
else {
if(data10.length < 1){
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/why",schemaPath:"#/properties/catalog/items/properties/why/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema54.properties.catalog.items.properties.why,data:data10}];
return false;
}
}
}
else {
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0+"/why",schemaPath:"#/properties/catalog/items/properties/why/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema54.properties.catalog.items.properties.why.type,parentSchema:schema54.properties.catalog.items.properties.why,data:data10}];
return false;
}
}
var valid2 = _errs18 === errors;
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
validate117.errors = [{instancePath:instancePath+"/catalog/" + i0,schemaPath:"#/properties/catalog/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema54.properties.catalog.items.type,parentSchema:schema54.properties.catalog.items,data:data3}];
return false;
}
}
var valid1 = _errs6 === errors;
if(!valid1){
break;
}
}
}
else {
validate117.errors = [{instancePath:instancePath+"/catalog",schemaPath:"#/properties/catalog/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema54.properties.catalog.type,parentSchema:schema54.properties.catalog,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.configuration !== undefined){
let data11 = data.configuration;
const _errs20 = errors;
if(errors === _errs20){
if(Array.isArray(data11)){
var valid3 = true;
const len1 = data11.length;
for(let i1=0; i1<len1; i1++){
let data12 = data11[i1];
const _errs22 = errors;
if(errors === _errs22){
if(data12 && typeof data12 == "object" && !Array.isArray(data12)){
let missing2;
if((((((data12.mechanism === undefined) && (missing2 = "mechanism")) || ((data12.key === undefined) && (missing2 = "key"))) || ((data12.atLeast === undefined) && (missing2 = "atLeast"))) || ((data12.times === undefined) && (missing2 = "times"))) || ((data12.why === undefined) && (missing2 = "why"))){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1,schemaPath:"#/properties/configuration/items/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema54.properties.configuration.items.required,parentSchema:schema54.properties.configuration.items,data:data12}];
return false;
}
else {
const _errs24 = errors;
for(const key2 in data12){
if(!(((((key2 === "mechanism") || (key2 === "key")) || (key2 === "atLeast")) || (key2 === "times")) || (key2 === "why"))){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1,schemaPath:"#/properties/configuration/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema54.properties.configuration.items,data:data12}];
return false;
break;
}
}
if(_errs24 === errors){
if(data12.mechanism !== undefined){
let data13 = data12.mechanism;
const _errs25 = errors;
if(errors === _errs25){
if(typeof data13 === "string"){
if(!pattern10.test(data13)){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/mechanism",schemaPath:"#/properties/configuration/items/properties/mechanism/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema54.properties.configuration.items.properties.mechanism,data:data13}];
return false;
}
}
else {
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/mechanism",schemaPath:"#/properties/configuration/items/properties/mechanism/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema54.properties.configuration.items.properties.mechanism.type,parentSchema:schema54.properties.configuration.items.properties.mechanism,data:data13}];
return false;
}
}
var valid4 = _errs25 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data12.key !== undefined){
let data14 = data12.key;
const _errs27 = errors;
if(errors === _errs27){
if(typeof data14 === "string"){
if(data14.length > 64){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/key",schemaPath:"#/properties/configuration/items/properties/key/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema54.properties.configuration.items.properties.key,data:data14}];
return false;
}
else {
if(data14.length < 1){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/key",schemaPath:"#/properties/configuration/items/properties/key/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema54.properties.configuration.items.properties.key,data:data14}];
return false;
}
}
}
else {
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/key",schemaPath:"#/properties/configuration/items/properties/key/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema54.properties.configuration.items.properties.key.type,parentSchema:schema54.properties.configuration.items.properties.key,data:data14}];
return false;
}
}
var valid4 = _errs27 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data12.atLeast !== undefined){
let data15 = data12.atLeast;
const _errs29 = errors;
if(errors === _errs29){
if((typeof data15 == "number") && (isFinite(data15))){
if(data15 <= 0 || isNaN(data15)){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/atLeast",schemaPath:"#/properties/configuration/items/properties/atLeast/exclusiveMinimum",keyword:"exclusiveMinimum",params:{comparison: ">", limit: 0},message:"must be > 0",schema:0,parentSchema:schema54.properties.configuration.items.properties.atLeast,data:data15}];
return false;
}
}
else {
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/atLeast",schemaPath:"#/properties/configuration/items/properties/atLeast/type",keyword:"type",params:{type: "number"},message:"must be number",schema:schema54.properties.configuration.items.properties.atLeast.type,parentSchema:schema54.properties.configuration.items.properties.atLeast,data:data15}];
return false;
}
}
var valid4 = _errs29 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data12.times !== undefined){
let data16 = data12.times;
const _errs31 = errors;
if(errors === _errs31){
if(typeof data16 === "string"){
if(data16.length > 64){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/times",schemaPath:"#/properties/configuration/items/properties/times/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema54.properties.configuration.items.properties.times,data:data16}];
return false;
}
else {
if(data16.length < 1){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/times",schemaPath:"#/properties/configuration/items/properties/times/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema54.properties.configuration.items.properties.times,data:data16}];
return false;
}
}
}
else {
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/times",schemaPath:"#/properties/configuration/items/properties/times/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema54.properties.configuration.items.properties.times.type,parentSchema:schema54.properties.configuration.items.properties.times,data:data16}];
return false;
}
}
var valid4 = _errs31 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data12.why !== undefined){
let data17 = data12.why;
const _errs33 = errors;
if(errors === _errs33){
if(typeof data17 === "string"){
if(data17.length > 200){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/why",schemaPath:"#/properties/configuration/items/properties/why/maxLength",keyword:"maxLength",params:{limit: 200},message:"must NOT have more than 200 characters",schema:200,parentSchema:schema54.properties.configuration.items.properties.why,data:data17}];
return false;
}
else {
if(data17.length < 1){
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/why",schemaPath:"#/properties/configuration/items/properties/why/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema54.properties.configuration.items.properties.why,data:data17}];
return false;
}
}
}
else {
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1+"/why",schemaPath:"#/properties/configuration/items/properties/why/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema54.properties.configuration.items.properties.why.type,parentSchema:schema54.properties.configuration.items.properties.why,data:data17}];
return false;
}
}
var valid4 = _errs33 === errors;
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
validate117.errors = [{instancePath:instancePath+"/configuration/" + i1,schemaPath:"#/properties/configuration/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema54.properties.configuration.items.type,parentSchema:schema54.properties.configuration.items,data:data12}];
return false;
}
}
var valid3 = _errs22 === errors;
if(!valid3){
break;
}
}
}
else {
validate117.errors = [{instancePath:instancePath+"/configuration",schemaPath:"#/properties/configuration/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema54.properties.configuration.type,parentSchema:schema54.properties.configuration,data:data11}];
return false;
}
}
var valid0 = _errs20 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
}
else {
validate117.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema54.type,parentSchema:schema54,data}];
return false;
}
}
validate117.errors = vErrors;
return errors === 0;
}
validate117.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema55 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/vendor-tier-mapping.schema.json","title":"vendor-tier-mapping","description":"The tier-mapping.json in a vendor's workspace. A mechanism that hyper-publish knows needs only its ID and lowest tier.","type":"object","required":["schemaVersion","kind","tiers","mechanisms"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"tier-mapping"},"features":{"type":"object","maxProperties":16,"additionalProperties":{"type":"string","maxLength":32},"description":"the lowest tier of each feature of the runtime that not all tiers have"},"tiers":{"type":"array","minItems":7,"maxItems":7,"items":{"type":"object","required":["id","name","maxNodes"],"properties":{"id":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"],"description":"A tier slug."},"name":{"type":"string","minLength":1,"maxLength":40},"maxNodes":{"type":"integer","minimum":0,"description":"0 means unlimited."}},"additionalProperties":false}},"mechanisms":{"type":"array","minItems":1,"maxItems":64,"items":{"type":"object","required":["id","firstTier"],"properties":{"number":{"type":"integer","minimum":1,"maximum":64},"id":{"type":"string","pattern":"^[a-z][a-z0-9-]{0,63}$","description":"A mechanism ID."},"title":{"type":"string","minLength":1,"maxLength":100},"guarantee":{"enum":["total-order","register","causal","convergent","approximate"]},"weight":{"enum":["lightweight","light","moderate","heavy","very-heavy"]},"firstTier":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium",null],"description":"A tier slug, or null for no tier."}},"additionalProperties":false}}},"additionalProperties":false};

function validate118(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/vendor-tier-mapping.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate118.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.tiers === undefined) && (missing0 = "tiers"))) || ((data.mechanisms === undefined) && (missing0 = "mechanisms"))){
validate118.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema55.required,parentSchema:schema55,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "features")) || (key0 === "tiers")) || (key0 === "mechanisms"))){
validate118.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema55,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate118.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema55.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("tier-mapping" !== data1){
validate118.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "tier-mapping"},message:"must be equal to constant",schema:"tier-mapping",parentSchema:schema55.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.features !== undefined){
let data2 = data.features;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
if(Object.keys(data2).length > 16){
validate118.errors = [{instancePath:instancePath+"/features",schemaPath:"#/properties/features/maxProperties",keyword:"maxProperties",params:{limit: 16},message:"must NOT have more than 16 properties",schema:16,parentSchema:schema55.properties.features,data:data2}];
return false;
}
else {
for(const key1 in data2){
let data3 = data2[key1];
const _errs7 = errors;
if(errors === _errs7){
if(typeof data3 === "string"){
if(data3.length > 32){
validate118.errors = [{instancePath:instancePath+"/features/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/features/additionalProperties/maxLength",keyword:"maxLength",params:{limit: 32},message:"must NOT have more than 32 characters",schema:32,parentSchema:schema55.properties.features.additionalProperties,data:data3}];
return false;
}
}
else {
validate118.errors = [{instancePath:instancePath+"/features/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/features/additionalProperties/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema55.properties.features.additionalProperties.type,parentSchema:schema55.properties.features.additionalProperties,data:data3}];
return false;
}
}
var valid1 = _errs7 === errors;
if(!valid1){
break;
}
}
}
}
else {
validate118.errors = [{instancePath:instancePath+"/features",schemaPath:"#/properties/features/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema55.properties.features.type,parentSchema:schema55.properties.features,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.tiers !== undefined){
let data4 = data.tiers;
const _errs9 = errors;
if(errors === _errs9){
if(Array.isArray(data4)){
if(data4.length > 7){
validate118.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/maxItems",keyword:"maxItems",params:{limit: 7},message:"must NOT have more than 7 items",schema:7,parentSchema:schema55.properties.tiers,data:data4}];
return false;
}
else {
if(data4.length < 7){
validate118.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/minItems",keyword:"minItems",params:{limit: 7},message:"must NOT have fewer than 7 items",schema:7,parentSchema:schema55.properties.tiers,data:data4}];
return false;
}
else {
var valid2 = true;
const len0 = data4.length;
for(let i0=0; i0<len0; i0++){
let data5 = data4[i0];
const _errs11 = errors;
if(errors === _errs11){
if(data5 && typeof data5 == "object" && !Array.isArray(data5)){
let missing1;
if((((data5.id === undefined) && (missing1 = "id")) || ((data5.name === undefined) && (missing1 = "name"))) || ((data5.maxNodes === undefined) && (missing1 = "maxNodes"))){
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0,schemaPath:"#/properties/tiers/items/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema55.properties.tiers.items.required,parentSchema:schema55.properties.tiers.items,data:data5}];
return false;
}
else {
const _errs13 = errors;
for(const key2 in data5){
if(!(((key2 === "id") || (key2 === "name")) || (key2 === "maxNodes"))){
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0,schemaPath:"#/properties/tiers/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key2},message:"must NOT have additional properties",schema:false,parentSchema:schema55.properties.tiers.items,data:data5}];
return false;
break;
}
}
if(_errs13 === errors){
if(data5.id !== undefined){
let data6 = data5.id;
const _errs14 = errors;
if(!(((((((data6 === "core") || (data6 === "basic")) || (data6 === "pro")) || (data6 === "advanced")) || (data6 === "qm-venture")) || (data6 === "qm-campaign")) || (data6 === "qm-imperium"))){
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0+"/id",schemaPath:"#/properties/tiers/items/properties/id/enum",keyword:"enum",params:{allowedValues: schema55.properties.tiers.items.properties.id.enum},message:"must be equal to one of the allowed values",schema:schema55.properties.tiers.items.properties.id.enum,parentSchema:schema55.properties.tiers.items.properties.id,data:data6}];
return false;
}
var valid3 = _errs14 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data5.name !== undefined){
let data7 = data5.name;
const _errs15 = errors;
if(errors === _errs15){
if(typeof data7 === "string"){
if(data7.length > 40){
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0+"/name",schemaPath:"#/properties/tiers/items/properties/name/maxLength",keyword:"maxLength",params:{limit: 40},message:"must NOT have more than 40 characters",schema:40,parentSchema:schema55.properties.tiers.items.properties.name,data:data7}];
return false;
}
else {
if(data7.length < 1){
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0+"/name",schemaPath:"#/properties/tiers/items/properties/name/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema55.properties.tiers.items.properties.name,data:data7}];
return false;
}
}
}
else {
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0+"/name",schemaPath:"#/properties/tiers/items/properties/name/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema55.properties.tiers.items.properties.name.type,parentSchema:schema55.properties.tiers.items.properties.name,data:data7}];
return false;
}
}
var valid3 = _errs15 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data5.maxNodes !== undefined){
let data8 = data5.maxNodes;
const _errs17 = errors;
if(!(((typeof data8 == "number") && (!(data8 % 1) && !isNaN(data8))) && (isFinite(data8)))){
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0+"/maxNodes",schemaPath:"#/properties/tiers/items/properties/maxNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema55.properties.tiers.items.properties.maxNodes.type,parentSchema:schema55.properties.tiers.items.properties.maxNodes,data:data8}];
return false;
}
if(errors === _errs17){
if((typeof data8 == "number") && (isFinite(data8))){
if(data8 < 0 || isNaN(data8)){
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0+"/maxNodes",schemaPath:"#/properties/tiers/items/properties/maxNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema55.properties.tiers.items.properties.maxNodes,data:data8}];
return false;
}
}
}
var valid3 = _errs17 === errors;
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
validate118.errors = [{instancePath:instancePath+"/tiers/" + i0,schemaPath:"#/properties/tiers/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema55.properties.tiers.items.type,parentSchema:schema55.properties.tiers.items,data:data5}];
return false;
}
}
var valid2 = _errs11 === errors;
if(!valid2){
break;
}
}
}
}
}
else {
validate118.errors = [{instancePath:instancePath+"/tiers",schemaPath:"#/properties/tiers/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema55.properties.tiers.type,parentSchema:schema55.properties.tiers,data:data4}];
return false;
}
}
var valid0 = _errs9 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.mechanisms !== undefined){
let data9 = data.mechanisms;
const _errs19 = errors;
if(errors === _errs19){
if(Array.isArray(data9)){
if(data9.length > 64){
validate118.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/maxItems",keyword:"maxItems",params:{limit: 64},message:"must NOT have more than 64 items",schema:64,parentSchema:schema55.properties.mechanisms,data:data9}];
return false;
}
else {
if(data9.length < 1){
validate118.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema55.properties.mechanisms,data:data9}];
return false;
}
else {
var valid4 = true;
const len1 = data9.length;
for(let i1=0; i1<len1; i1++){
let data10 = data9[i1];
const _errs21 = errors;
if(errors === _errs21){
if(data10 && typeof data10 == "object" && !Array.isArray(data10)){
let missing2;
if(((data10.id === undefined) && (missing2 = "id")) || ((data10.firstTier === undefined) && (missing2 = "firstTier"))){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1,schemaPath:"#/properties/mechanisms/items/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema55.properties.mechanisms.items.required,parentSchema:schema55.properties.mechanisms.items,data:data10}];
return false;
}
else {
const _errs23 = errors;
for(const key3 in data10){
if(!((((((key3 === "number") || (key3 === "id")) || (key3 === "title")) || (key3 === "guarantee")) || (key3 === "weight")) || (key3 === "firstTier"))){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1,schemaPath:"#/properties/mechanisms/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema55.properties.mechanisms.items,data:data10}];
return false;
break;
}
}
if(_errs23 === errors){
if(data10.number !== undefined){
let data11 = data10.number;
const _errs24 = errors;
if(!(((typeof data11 == "number") && (!(data11 % 1) && !isNaN(data11))) && (isFinite(data11)))){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/number",schemaPath:"#/properties/mechanisms/items/properties/number/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema55.properties.mechanisms.items.properties.number.type,parentSchema:schema55.properties.mechanisms.items.properties.number,data:data11}];
return false;
}
if(errors === _errs24){
if((typeof data11 == "number") && (isFinite(data11))){
if(data11 > 64 || isNaN(data11)){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/number",schemaPath:"#/properties/mechanisms/items/properties/number/maximum",keyword:"maximum",params:{comparison: "<=", limit: 64},message:"must be <= 64",schema:64,parentSchema:schema55.properties.mechanisms.items.properties.number,data:data11}];
return false;
}
else {
if(data11 < 1 || isNaN(data11)){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/number",schemaPath:"#/properties/mechanisms/items/properties/number/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema55.properties.mechanisms.items.properties.number,data:data11}];
return false;
}
}
}
}
var valid5 = _errs24 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.id !== undefined){
let data12 = data10.id;
const _errs26 = errors;
if(errors === _errs26){
if(typeof data12 === "string"){
if(!pattern10.test(data12)){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/id",schemaPath:"#/properties/mechanisms/items/properties/id/pattern",keyword:"pattern",params:{pattern: "^[a-z][a-z0-9-]{0,63}$"},message:"must match pattern \""+"^[a-z][a-z0-9-]{0,63}$"+"\"",schema:"^[a-z][a-z0-9-]{0,63}$",parentSchema:schema55.properties.mechanisms.items.properties.id,data:data12}];
return false;
}
}
else {
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/id",schemaPath:"#/properties/mechanisms/items/properties/id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema55.properties.mechanisms.items.properties.id.type,parentSchema:schema55.properties.mechanisms.items.properties.id,data:data12}];
return false;
}
}
var valid5 = _errs26 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.title !== undefined){
let data13 = data10.title;
const _errs28 = errors;
if(errors === _errs28){
if(typeof data13 === "string"){
if(data13.length > 100){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/title",schemaPath:"#/properties/mechanisms/items/properties/title/maxLength",keyword:"maxLength",params:{limit: 100},message:"must NOT have more than 100 characters",schema:100,parentSchema:schema55.properties.mechanisms.items.properties.title,data:data13}];
return false;
}
else {
if(data13.length < 1){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/title",schemaPath:"#/properties/mechanisms/items/properties/title/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema55.properties.mechanisms.items.properties.title,data:data13}];
return false;
}
}
}
else {
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/title",schemaPath:"#/properties/mechanisms/items/properties/title/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema55.properties.mechanisms.items.properties.title.type,parentSchema:schema55.properties.mechanisms.items.properties.title,data:data13}];
return false;
}
}
var valid5 = _errs28 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.guarantee !== undefined){
let data14 = data10.guarantee;
const _errs30 = errors;
if(!(((((data14 === "total-order") || (data14 === "register")) || (data14 === "causal")) || (data14 === "convergent")) || (data14 === "approximate"))){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/guarantee",schemaPath:"#/properties/mechanisms/items/properties/guarantee/enum",keyword:"enum",params:{allowedValues: schema55.properties.mechanisms.items.properties.guarantee.enum},message:"must be equal to one of the allowed values",schema:schema55.properties.mechanisms.items.properties.guarantee.enum,parentSchema:schema55.properties.mechanisms.items.properties.guarantee,data:data14}];
return false;
}
var valid5 = _errs30 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.weight !== undefined){
let data15 = data10.weight;
const _errs31 = errors;
if(!(((((data15 === "lightweight") || (data15 === "light")) || (data15 === "moderate")) || (data15 === "heavy")) || (data15 === "very-heavy"))){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/weight",schemaPath:"#/properties/mechanisms/items/properties/weight/enum",keyword:"enum",params:{allowedValues: schema55.properties.mechanisms.items.properties.weight.enum},message:"must be equal to one of the allowed values",schema:schema55.properties.mechanisms.items.properties.weight.enum,parentSchema:schema55.properties.mechanisms.items.properties.weight,data:data15}];
return false;
}
var valid5 = _errs31 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data10.firstTier !== undefined){
let data16 = data10.firstTier;
const _errs32 = errors;
if(!((((((((data16 === "core") || (data16 === "basic")) || (data16 === "pro")) || (data16 === "advanced")) || (data16 === "qm-venture")) || (data16 === "qm-campaign")) || (data16 === "qm-imperium")) || (data16 === null))){
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1+"/firstTier",schemaPath:"#/properties/mechanisms/items/properties/firstTier/enum",keyword:"enum",params:{allowedValues: schema55.properties.mechanisms.items.properties.firstTier.enum},message:"must be equal to one of the allowed values",schema:schema55.properties.mechanisms.items.properties.firstTier.enum,parentSchema:schema55.properties.mechanisms.items.properties.firstTier,data:data16}];
return false;
}
var valid5 = _errs32 === errors;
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
else {
validate118.errors = [{instancePath:instancePath+"/mechanisms/" + i1,schemaPath:"#/properties/mechanisms/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema55.properties.mechanisms.items.type,parentSchema:schema55.properties.mechanisms.items,data:data10}];
return false;
}
}
var valid4 = _errs21 === errors;
if(!valid4){
break;
}
}
}
}
}
else {
validate118.errors = [{instancePath:instancePath+"/mechanisms",schemaPath:"#/properties/mechanisms/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema55.properties.mechanisms.type,parentSchema:schema55.properties.mechanisms,data:data9}];
return false;
}
}
var valid0 = _errs19 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
}
}
else {
validate118.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema55.type,parentSchema:schema55,data}];
return false;
}
}
validate118.errors = vErrors;
return errors === 0;
}
validate118.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


const schema56 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/version-access.schema.json","title":"version-access","description":"version-access.json: the lowest tier of each version for which access.json does not hold.","type":"object","required":["schemaVersion","kind","packages"],"properties":{"schemaVersion":{"const":1},"kind":{"const":"version-access"},"packages":{"type":"object","maxProperties":1024,"additionalProperties":{"type":"object","maxProperties":4096,"additionalProperties":{"enum":["core","basic","pro","advanced","qm-venture","qm-campaign","qm-imperium"]}}}},"additionalProperties":false};

function validate119(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/version-access.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate119.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if((((data.schemaVersion === undefined) && (missing0 = "schemaVersion")) || ((data.kind === undefined) && (missing0 = "kind"))) || ((data.packages === undefined) && (missing0 = "packages"))){
validate119.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema56.required,parentSchema:schema56,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((key0 === "schemaVersion") || (key0 === "kind")) || (key0 === "packages"))){
validate119.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema56,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.schemaVersion !== undefined){
let data0 = data.schemaVersion;
const _errs2 = errors;
if(1 !== data0){
validate119.errors = [{instancePath:instancePath+"/schemaVersion",schemaPath:"#/properties/schemaVersion/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema56.properties.schemaVersion,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.kind !== undefined){
let data1 = data.kind;
const _errs3 = errors;
if("version-access" !== data1){
validate119.errors = [{instancePath:instancePath+"/kind",schemaPath:"#/properties/kind/const",keyword:"const",params:{allowedValue: "version-access"},message:"must be equal to constant",schema:"version-access",parentSchema:schema56.properties.kind,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.packages !== undefined){
let data2 = data.packages;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
if(Object.keys(data2).length > 1024){
validate119.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/maxProperties",keyword:"maxProperties",params:{limit: 1024},message:"must NOT have more than 1024 properties",schema:1024,parentSchema:schema56.properties.packages,data:data2}];
return false;
}
else {
for(const key1 in data2){
let data3 = data2[key1];
const _errs7 = errors;
if(errors === _errs7){
if(data3 && typeof data3 == "object" && !Array.isArray(data3)){
if(Object.keys(data3).length > 4096){
validate119.errors = [{instancePath:instancePath+"/packages/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/maxProperties",keyword:"maxProperties",params:{limit: 4096},message:"must NOT have more than 4096 properties",schema:4096,parentSchema:schema56.properties.packages.additionalProperties,data:data3}];
return false;
}
else {
for(const key2 in data3){
let data4 = data3[key2];
const _errs10 = errors;
if(!(((((((data4 === "core") || (data4 === "basic")) || (data4 === "pro")) || (data4 === "advanced")) || (data4 === "qm-venture")) || (data4 === "qm-campaign")) || (data4 === "qm-imperium"))){
validate119.errors = [{instancePath:instancePath+"/packages/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/additionalProperties/enum",keyword:"enum",params:{allowedValues: schema56.properties.packages.additionalProperties.additionalProperties.enum},message:"must be equal to one of the allowed values",schema:schema56.properties.packages.additionalProperties.additionalProperties.enum,parentSchema:schema56.properties.packages.additionalProperties.additionalProperties,data:data4}];
return false;
}
var valid2 = _errs10 === errors;
if(!valid2){
break;
}
}
}
}
else {
validate119.errors = [{instancePath:instancePath+"/packages/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/packages/additionalProperties/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema56.properties.packages.additionalProperties.type,parentSchema:schema56.properties.packages.additionalProperties,data:data3}];
return false;
}
}
var valid1 = _errs7 === errors;
if(!valid1){
break;
}
}
}
}
else {
validate119.errors = [{instancePath:instancePath+"/packages",schemaPath:"#/properties/packages/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema56.properties.packages.type,parentSchema:schema56.properties.packages,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
}
}
}
}
}
else {
validate119.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema56.type,parentSchema:schema56,data}];
return false;
}
}
validate119.errors = vErrors;
return errors === 0;
}
validate119.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};

return { 'access-table': validate95, 'capability-matrix': validate96, 'catalog-entry': validate97, 'host-report': validate98, 'license-keys': validate99, 'measured-costs': validate100, 'mechanism-defaults': validate101, 'multisig-certificate': validate102, 'registry-info': validate103, 'resource-profile': validate104, 'tier-mapping': validate105, 'tier-overrides': validate106, 'tier-source': validate115, 'tier-view': validate116, 'validation-rules': validate117, 'vendor-tier-mapping': validate118, 'version-access': validate119 };
})();
