// Generated from schemas/ by compile-validators.ts; do not edit.
/* oxlint-disable */
// oxfmt-ignore
export const DESCRIPTOR_VALIDATORS = (() => {

const schema37 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/descriptor.schema.json","title":"descriptor","type":"object","description":"The static facts about a mechanism, which its plugin exports and its package holds as descriptor.json.","required":["id","version","interfaceVersion","guarantee","operations","reads","faults","timing","finality","authentication","cost","capabilities"],"properties":{"id":{"type":"string","description":"The ID of the mechanism.","minLength":1},"version":{"type":"string","description":"The version of the plugin.","minLength":1},"interfaceVersion":{"type":"string","description":"The version of the interface that the plugin was built for.","minLength":1},"guarantee":{"description":"The kind of agreement.","enum":["total-order","register","causal","convergent","approximate"]},"operations":{"type":"array","description":"The kinds of operation, all of which belong to the guarantee.","minItems":1,"items":{"enum":["append","write","put","publish","delete","mutate","input"]}},"reads":{"type":"array","description":"The supported read levels.","minItems":1,"items":{"enum":["linearizable","lease","sequential","causal","eventual"]}},"faults":{"type":"object","description":"The fault model, its bounds and the smallest cluster.","required":["model","safety","liveness","minNodes"],"properties":{"model":{"description":"The kind of fault that is tolerated.","enum":["crash","byzantine"]},"safety":{"type":"object","description":"The share of faulty weight below which the mechanism is safe, as a numerator and a denominator.","required":["numerator","denominator"],"properties":{"numerator":{"type":"integer","description":"The numerator.","minimum":0},"denominator":{"type":"integer","description":"The denominator.","minimum":1}},"additionalProperties":true},"liveness":{"type":"object","description":"The share of faulty weight below which the mechanism makes progress, as a numerator and a denominator.","required":["numerator","denominator"],"properties":{"numerator":{"type":"integer","description":"The numerator.","minimum":0},"denominator":{"type":"integer","description":"The denominator.","minimum":1}},"additionalProperties":true},"minNodes":{"type":"integer","description":"The smallest useful cluster size.","minimum":1}},"additionalProperties":true},"timing":{"description":"The timing assumption.","enum":["asynchronous","partially-synchronous","synchronous-slots"]},"finality":{"description":"The sense in which a result is final.","enum":["immediate","economic","stable-cut","epsilon","none"]},"validity":{"type":"array","description":"The validity conditions of an approximate agreement.","minItems":1,"items":{"enum":["hull","box","ball"]}},"authentication":{"description":"The means by which members trust messages.","enum":["channel","signed"]},"cost":{"type":"object","description":"The growth of the messages for one decision, in the normal and the worst case.","required":["normal","worst"],"properties":{"normal":{"description":"The growth in the normal case.","enum":["O(1)","O(log n)","O(n)","O(n log n)","O(n^2)","O(n^3)"]},"worst":{"description":"The growth in the worst case.","enum":["O(1)","O(log n)","O(n)","O(n log n)","O(n^2)","O(n^3)"]}},"additionalProperties":true},"capabilities":{"type":"object","description":"The optional features.","required":["leader","leases","learners","weights","evidence","membership","snapshot","stop"],"properties":{"leader":{"type":"boolean","description":"The use of a leader."},"transfer":{"description":"The support for handing leadership to a named member.","const":true},"resign":{"description":"The support for giving up leadership.","const":true},"leases":{"type":"boolean","description":"The use of leader leases."},"clock":{"description":"The need for clock inputs.","const":true},"learners":{"type":"boolean","description":"The support for members without a vote."},"weights":{"type":"boolean","description":"The support for voting weights."},"evidence":{"type":"boolean","description":"The support for proofs of misbehavior."},"membership":{"description":"The way in which members change.","enum":["none","joint","epoch"]},"snapshot":{"description":"The kind of snapshot.","enum":["none","log","state"]},"stop":{"description":"The way in which an epoch ends.","enum":["none","stop-sign","frontier"]},"maxFeatureVersion":{"type":"integer","description":"The newest cluster feature version at which this build may run.","minimum":1},"keyed":{"type":"object","description":"The support for the key API, with the key watch.","required":["watch"],"properties":{"watch":{"type":"boolean","description":"The support for watches."}},"additionalProperties":true},"exports":{"description":"The support for scans and imports without the key API.","const":true},"continues":{"type":"object","description":"The support for epochs that continue without a seal, with the key fixedSettings.","required":["fixedSettings"],"properties":{"fixedSettings":{"type":"array","description":"The settings whose change needs a seal.","items":{"type":"string"}},"salvages":{"description":"The support for salvaged writes.","const":true}},"additionalProperties":true}},"additionalProperties":true},"api":{"type":"object","description":"The operations of a mechanism without total order, by name.","propertyNames":{"type":"string","description":"A lower-case letter, followed by up to 63 letters, digits, dots, dashes and underscores.","pattern":"^[a-z][\\w.-]{0,63}$"},"additionalProperties":{"type":"object","description":"An operation.","required":["summary","access","input","output"],"properties":{"summary":{"type":"string","description":"A sentence that says what the operation does.","minLength":1},"access":{"description":"The right that a caller needs.","enum":["read","write","delete"]},"input":{"type":"object","description":"The JSON Schema of the input.","additionalProperties":true},"output":{"type":"object","description":"The JSON Schema of the output.","additionalProperties":true},"featureVersion":{"type":"integer","description":"The cluster feature version that the operation needs.","minimum":1},"follows":{"description":"The mark of a read that follows a stream, whose input has cursor and waitMs.","const":true}},"additionalProperties":true}},"limits":{"type":"object","description":"The sizes that a mechanism without total order accepts.","properties":{"keyBytes":{"$ref":"#/$defs/sizeLimit"},"valueBytes":{"$ref":"#/$defs/sizeLimit"},"stateBytes":{"$ref":"#/$defs/sizeLimit"},"keys":{"$ref":"#/$defs/sizeLimit"}},"additionalProperties":true},"resettingSettings":{"type":"array","description":"The settings whose change can drop the state.","items":{"type":"string"}},"formerSettings":{"type":"object","description":"The settings of earlier builds, each with its current name.","additionalProperties":{"type":["string","null"],"description":"The current name, which is no former name, or null for a dropped setting.","minLength":1}},"formats":{"type":"object","description":"The range of its own formats that the build can use, as min and max.","required":["min","max"],"properties":{"min":{"type":"integer","description":"The oldest format.","minimum":1,"maximum":65535},"max":{"type":"integer","description":"The newest format, which is not below min.","minimum":1,"maximum":65535}},"additionalProperties":true}},"additionalProperties":true,"$defs":{"sizeLimit":{"type":["integer","object"],"description":"A limit, or the setting that holds it together with its default.","required":["setting","default"],"properties":{"setting":{"type":"string","description":"The name of a setting."},"default":{"type":"integer","description":"The default of that setting.","minimum":1}},"additionalProperties":true,"minimum":1}}};
const pattern98 = new RegExp("^[a-z][\\w.-]{0,63}$", "u");
const schema38 = {"type":["integer","object"],"description":"A limit, or the setting that holds it together with its default.","required":["setting","default"],"properties":{"setting":{"type":"string","description":"The name of a setting."},"default":{"type":"integer","description":"The default of that setting.","minimum":1}},"additionalProperties":true,"minimum":1};

function validate90(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
let vErrors = null;
let errors = 0;
const evaluated0 = validate90.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if((!(((typeof data == "number") && (!(data % 1) && !isNaN(data))) && (isFinite(data)))) && (!(data && typeof data == "object" && !Array.isArray(data)))){
validate90.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: schema38.type},message:"must be integer,object",schema:schema38.type,parentSchema:schema38,data}];
return false;
}
if(errors === 0){
if((typeof data == "number") && (isFinite(data))){
if(data < 1 || isNaN(data)){
validate90.errors = [{instancePath,schemaPath:"#/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema38,data}];
return false;
}
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((data.setting === undefined) && (missing0 = "setting")) || ((data.default === undefined) && (missing0 = "default"))){
validate90.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema38.required,parentSchema:schema38,data}];
return false;
}
else {
if(data.setting !== undefined){
let data0 = data.setting;
const _errs2 = errors;
if(typeof data0 !== "string"){
validate90.errors = [{instancePath:instancePath+"/setting",schemaPath:"#/properties/setting/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema38.properties.setting.type,parentSchema:schema38.properties.setting,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.default !== undefined){
let data1 = data.default;
const _errs4 = errors;
if(!(((typeof data1 == "number") && (!(data1 % 1) && !isNaN(data1))) && (isFinite(data1)))){
validate90.errors = [{instancePath:instancePath+"/default",schemaPath:"#/properties/default/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema38.properties.default.type,parentSchema:schema38.properties.default,data:data1}];
return false;
}
if(errors === _errs4){
if((typeof data1 == "number") && (isFinite(data1))){
if(data1 < 1 || isNaN(data1)){
validate90.errors = [{instancePath:instancePath+"/default",schemaPath:"#/properties/default/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema38.properties.default,data:data1}];
return false;
}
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
validate90.errors = vErrors;
return errors === 0;
}
validate90.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};


function validate89(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/descriptor.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate89.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
let missing0;
if(((((((((((((data.id === undefined) && (missing0 = "id")) || ((data.version === undefined) && (missing0 = "version"))) || ((data.interfaceVersion === undefined) && (missing0 = "interfaceVersion"))) || ((data.guarantee === undefined) && (missing0 = "guarantee"))) || ((data.operations === undefined) && (missing0 = "operations"))) || ((data.reads === undefined) && (missing0 = "reads"))) || ((data.faults === undefined) && (missing0 = "faults"))) || ((data.timing === undefined) && (missing0 = "timing"))) || ((data.finality === undefined) && (missing0 = "finality"))) || ((data.authentication === undefined) && (missing0 = "authentication"))) || ((data.cost === undefined) && (missing0 = "cost"))) || ((data.capabilities === undefined) && (missing0 = "capabilities"))){
validate89.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema37.required,parentSchema:schema37,data}];
return false;
}
else {
if(data.id !== undefined){
let data0 = data.id;
const _errs2 = errors;
if(errors === _errs2){
if(typeof data0 === "string"){
if(data0.length < 1){
validate89.errors = [{instancePath:instancePath+"/id",schemaPath:"#/properties/id/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema37.properties.id,data:data0}];
return false;
}
}
else {
validate89.errors = [{instancePath:instancePath+"/id",schemaPath:"#/properties/id/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema37.properties.id.type,parentSchema:schema37.properties.id,data:data0}];
return false;
}
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.version !== undefined){
let data1 = data.version;
const _errs4 = errors;
if(errors === _errs4){
if(typeof data1 === "string"){
if(data1.length < 1){
validate89.errors = [{instancePath:instancePath+"/version",schemaPath:"#/properties/version/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema37.properties.version,data:data1}];
return false;
}
}
else {
validate89.errors = [{instancePath:instancePath+"/version",schemaPath:"#/properties/version/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema37.properties.version.type,parentSchema:schema37.properties.version,data:data1}];
return false;
}
}
var valid0 = _errs4 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.interfaceVersion !== undefined){
let data2 = data.interfaceVersion;
const _errs6 = errors;
if(errors === _errs6){
if(typeof data2 === "string"){
if(data2.length < 1){
validate89.errors = [{instancePath:instancePath+"/interfaceVersion",schemaPath:"#/properties/interfaceVersion/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema37.properties.interfaceVersion,data:data2}];
return false;
}
}
else {
validate89.errors = [{instancePath:instancePath+"/interfaceVersion",schemaPath:"#/properties/interfaceVersion/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema37.properties.interfaceVersion.type,parentSchema:schema37.properties.interfaceVersion,data:data2}];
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
let data3 = data.guarantee;
const _errs8 = errors;
if(!(((((data3 === "total-order") || (data3 === "register")) || (data3 === "causal")) || (data3 === "convergent")) || (data3 === "approximate"))){
validate89.errors = [{instancePath:instancePath+"/guarantee",schemaPath:"#/properties/guarantee/enum",keyword:"enum",params:{allowedValues: schema37.properties.guarantee.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.guarantee.enum,parentSchema:schema37.properties.guarantee,data:data3}];
return false;
}
var valid0 = _errs8 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.operations !== undefined){
let data4 = data.operations;
const _errs9 = errors;
if(errors === _errs9){
if(Array.isArray(data4)){
if(data4.length < 1){
validate89.errors = [{instancePath:instancePath+"/operations",schemaPath:"#/properties/operations/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema37.properties.operations,data:data4}];
return false;
}
else {
var valid1 = true;
const len0 = data4.length;
for(let i0=0; i0<len0; i0++){
let data5 = data4[i0];
const _errs11 = errors;
if(!(((((((data5 === "append") || (data5 === "write")) || (data5 === "put")) || (data5 === "publish")) || (data5 === "delete")) || (data5 === "mutate")) || (data5 === "input"))){
validate89.errors = [{instancePath:instancePath+"/operations/" + i0,schemaPath:"#/properties/operations/items/enum",keyword:"enum",params:{allowedValues: schema37.properties.operations.items.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.operations.items.enum,parentSchema:schema37.properties.operations.items,data:data5}];
return false;
}
var valid1 = _errs11 === errors;
if(!valid1){
break;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/operations",schemaPath:"#/properties/operations/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema37.properties.operations.type,parentSchema:schema37.properties.operations,data:data4}];
return false;
}
}
var valid0 = _errs9 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.reads !== undefined){
let data6 = data.reads;
const _errs12 = errors;
if(errors === _errs12){
if(Array.isArray(data6)){
if(data6.length < 1){
validate89.errors = [{instancePath:instancePath+"/reads",schemaPath:"#/properties/reads/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema37.properties.reads,data:data6}];
return false;
}
else {
var valid2 = true;
const len1 = data6.length;
for(let i1=0; i1<len1; i1++){
let data7 = data6[i1];
const _errs14 = errors;
if(!(((((data7 === "linearizable") || (data7 === "lease")) || (data7 === "sequential")) || (data7 === "causal")) || (data7 === "eventual"))){
validate89.errors = [{instancePath:instancePath+"/reads/" + i1,schemaPath:"#/properties/reads/items/enum",keyword:"enum",params:{allowedValues: schema37.properties.reads.items.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.reads.items.enum,parentSchema:schema37.properties.reads.items,data:data7}];
return false;
}
var valid2 = _errs14 === errors;
if(!valid2){
break;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/reads",schemaPath:"#/properties/reads/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema37.properties.reads.type,parentSchema:schema37.properties.reads,data:data6}];
return false;
}
}
var valid0 = _errs12 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.faults !== undefined){
let data8 = data.faults;
const _errs15 = errors;
if(errors === _errs15){
if(data8 && typeof data8 == "object" && !Array.isArray(data8)){
let missing1;
if(((((data8.model === undefined) && (missing1 = "model")) || ((data8.safety === undefined) && (missing1 = "safety"))) || ((data8.liveness === undefined) && (missing1 = "liveness"))) || ((data8.minNodes === undefined) && (missing1 = "minNodes"))){
validate89.errors = [{instancePath:instancePath+"/faults",schemaPath:"#/properties/faults/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema37.properties.faults.required,parentSchema:schema37.properties.faults,data:data8}];
return false;
}
else {
if(data8.model !== undefined){
let data9 = data8.model;
const _errs18 = errors;
if(!((data9 === "crash") || (data9 === "byzantine"))){
validate89.errors = [{instancePath:instancePath+"/faults/model",schemaPath:"#/properties/faults/properties/model/enum",keyword:"enum",params:{allowedValues: schema37.properties.faults.properties.model.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.faults.properties.model.enum,parentSchema:schema37.properties.faults.properties.model,data:data9}];
return false;
}
var valid3 = _errs18 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data8.safety !== undefined){
let data10 = data8.safety;
const _errs19 = errors;
if(errors === _errs19){
if(data10 && typeof data10 == "object" && !Array.isArray(data10)){
let missing2;
if(((data10.numerator === undefined) && (missing2 = "numerator")) || ((data10.denominator === undefined) && (missing2 = "denominator"))){
validate89.errors = [{instancePath:instancePath+"/faults/safety",schemaPath:"#/properties/faults/properties/safety/required",keyword:"required",params:{missingProperty: missing2},message:"must have required property '"+missing2+"'",schema:schema37.properties.faults.properties.safety.required,parentSchema:schema37.properties.faults.properties.safety,data:data10}];
return false;
}
else {
if(data10.numerator !== undefined){
let data11 = data10.numerator;
const _errs22 = errors;
if(!(((typeof data11 == "number") && (!(data11 % 1) && !isNaN(data11))) && (isFinite(data11)))){
validate89.errors = [{instancePath:instancePath+"/faults/safety/numerator",schemaPath:"#/properties/faults/properties/safety/properties/numerator/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.faults.properties.safety.properties.numerator.type,parentSchema:schema37.properties.faults.properties.safety.properties.numerator,data:data11}];
return false;
}
if(errors === _errs22){
if((typeof data11 == "number") && (isFinite(data11))){
if(data11 < 0 || isNaN(data11)){
validate89.errors = [{instancePath:instancePath+"/faults/safety/numerator",schemaPath:"#/properties/faults/properties/safety/properties/numerator/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema37.properties.faults.properties.safety.properties.numerator,data:data11}];
return false;
}
}
}
var valid4 = _errs22 === errors;
}
else {
var valid4 = true;
}
if(valid4){
if(data10.denominator !== undefined){
let data12 = data10.denominator;
const _errs24 = errors;
if(!(((typeof data12 == "number") && (!(data12 % 1) && !isNaN(data12))) && (isFinite(data12)))){
validate89.errors = [{instancePath:instancePath+"/faults/safety/denominator",schemaPath:"#/properties/faults/properties/safety/properties/denominator/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.faults.properties.safety.properties.denominator.type,parentSchema:schema37.properties.faults.properties.safety.properties.denominator,data:data12}];
return false;
}
if(errors === _errs24){
if((typeof data12 == "number") && (isFinite(data12))){
if(data12 < 1 || isNaN(data12)){
validate89.errors = [{instancePath:instancePath+"/faults/safety/denominator",schemaPath:"#/properties/faults/properties/safety/properties/denominator/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema37.properties.faults.properties.safety.properties.denominator,data:data12}];
return false;
}
}
}
var valid4 = _errs24 === errors;
}
else {
var valid4 = true;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/faults/safety",schemaPath:"#/properties/faults/properties/safety/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.faults.properties.safety.type,parentSchema:schema37.properties.faults.properties.safety,data:data10}];
return false;
}
}
var valid3 = _errs19 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data8.liveness !== undefined){
let data13 = data8.liveness;
const _errs26 = errors;
if(errors === _errs26){
if(data13 && typeof data13 == "object" && !Array.isArray(data13)){
let missing3;
if(((data13.numerator === undefined) && (missing3 = "numerator")) || ((data13.denominator === undefined) && (missing3 = "denominator"))){
validate89.errors = [{instancePath:instancePath+"/faults/liveness",schemaPath:"#/properties/faults/properties/liveness/required",keyword:"required",params:{missingProperty: missing3},message:"must have required property '"+missing3+"'",schema:schema37.properties.faults.properties.liveness.required,parentSchema:schema37.properties.faults.properties.liveness,data:data13}];
return false;
}
else {
if(data13.numerator !== undefined){
let data14 = data13.numerator;
const _errs29 = errors;
if(!(((typeof data14 == "number") && (!(data14 % 1) && !isNaN(data14))) && (isFinite(data14)))){
validate89.errors = [{instancePath:instancePath+"/faults/liveness/numerator",schemaPath:"#/properties/faults/properties/liveness/properties/numerator/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.faults.properties.liveness.properties.numerator.type,parentSchema:schema37.properties.faults.properties.liveness.properties.numerator,data:data14}];
return false;
}
if(errors === _errs29){
if((typeof data14 == "number") && (isFinite(data14))){
if(data14 < 0 || isNaN(data14)){
validate89.errors = [{instancePath:instancePath+"/faults/liveness/numerator",schemaPath:"#/properties/faults/properties/liveness/properties/numerator/minimum",keyword:"minimum",params:{comparison: ">=", limit: 0},message:"must be >= 0",schema:0,parentSchema:schema37.properties.faults.properties.liveness.properties.numerator,data:data14}];
return false;
}
}
}
var valid5 = _errs29 === errors;
}
else {
var valid5 = true;
}
if(valid5){
if(data13.denominator !== undefined){
let data15 = data13.denominator;
const _errs31 = errors;
if(!(((typeof data15 == "number") && (!(data15 % 1) && !isNaN(data15))) && (isFinite(data15)))){
validate89.errors = [{instancePath:instancePath+"/faults/liveness/denominator",schemaPath:"#/properties/faults/properties/liveness/properties/denominator/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.faults.properties.liveness.properties.denominator.type,parentSchema:schema37.properties.faults.properties.liveness.properties.denominator,data:data15}];
return false;
}
if(errors === _errs31){
if((typeof data15 == "number") && (isFinite(data15))){
if(data15 < 1 || isNaN(data15)){
validate89.errors = [{instancePath:instancePath+"/faults/liveness/denominator",schemaPath:"#/properties/faults/properties/liveness/properties/denominator/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema37.properties.faults.properties.liveness.properties.denominator,data:data15}];
return false;
}
}
}
var valid5 = _errs31 === errors;
}
else {
var valid5 = true;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/faults/liveness",schemaPath:"#/properties/faults/properties/liveness/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.faults.properties.liveness.type,parentSchema:schema37.properties.faults.properties.liveness,data:data13}];
return false;
}
}
var valid3 = _errs26 === errors;
}
else {
var valid3 = true;
}
if(valid3){
if(data8.minNodes !== undefined){
let data16 = data8.minNodes;
const _errs33 = errors;
if(!(((typeof data16 == "number") && (!(data16 % 1) && !isNaN(data16))) && (isFinite(data16)))){
validate89.errors = [{instancePath:instancePath+"/faults/minNodes",schemaPath:"#/properties/faults/properties/minNodes/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.faults.properties.minNodes.type,parentSchema:schema37.properties.faults.properties.minNodes,data:data16}];
return false;
}
if(errors === _errs33){
if((typeof data16 == "number") && (isFinite(data16))){
if(data16 < 1 || isNaN(data16)){
validate89.errors = [{instancePath:instancePath+"/faults/minNodes",schemaPath:"#/properties/faults/properties/minNodes/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema37.properties.faults.properties.minNodes,data:data16}];
return false;
}
}
}
var valid3 = _errs33 === errors;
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
validate89.errors = [{instancePath:instancePath+"/faults",schemaPath:"#/properties/faults/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.faults.type,parentSchema:schema37.properties.faults,data:data8}];
return false;
}
}
var valid0 = _errs15 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.timing !== undefined){
let data17 = data.timing;
const _errs35 = errors;
if(!(((data17 === "asynchronous") || (data17 === "partially-synchronous")) || (data17 === "synchronous-slots"))){
validate89.errors = [{instancePath:instancePath+"/timing",schemaPath:"#/properties/timing/enum",keyword:"enum",params:{allowedValues: schema37.properties.timing.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.timing.enum,parentSchema:schema37.properties.timing,data:data17}];
return false;
}
var valid0 = _errs35 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.finality !== undefined){
let data18 = data.finality;
const _errs36 = errors;
if(!(((((data18 === "immediate") || (data18 === "economic")) || (data18 === "stable-cut")) || (data18 === "epsilon")) || (data18 === "none"))){
validate89.errors = [{instancePath:instancePath+"/finality",schemaPath:"#/properties/finality/enum",keyword:"enum",params:{allowedValues: schema37.properties.finality.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.finality.enum,parentSchema:schema37.properties.finality,data:data18}];
return false;
}
var valid0 = _errs36 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.validity !== undefined){
let data19 = data.validity;
const _errs37 = errors;
if(errors === _errs37){
if(Array.isArray(data19)){
if(data19.length < 1){
validate89.errors = [{instancePath:instancePath+"/validity",schemaPath:"#/properties/validity/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema37.properties.validity,data:data19}];
return false;
}
else {
var valid6 = true;
const len2 = data19.length;
for(let i2=0; i2<len2; i2++){
let data20 = data19[i2];
const _errs39 = errors;
if(!(((data20 === "hull") || (data20 === "box")) || (data20 === "ball"))){
validate89.errors = [{instancePath:instancePath+"/validity/" + i2,schemaPath:"#/properties/validity/items/enum",keyword:"enum",params:{allowedValues: schema37.properties.validity.items.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.validity.items.enum,parentSchema:schema37.properties.validity.items,data:data20}];
return false;
}
var valid6 = _errs39 === errors;
if(!valid6){
break;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/validity",schemaPath:"#/properties/validity/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema37.properties.validity.type,parentSchema:schema37.properties.validity,data:data19}];
return false;
}
}
var valid0 = _errs37 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.authentication !== undefined){
let data21 = data.authentication;
const _errs40 = errors;
if(!((data21 === "channel") || (data21 === "signed"))){
validate89.errors = [{instancePath:instancePath+"/authentication",schemaPath:"#/properties/authentication/enum",keyword:"enum",params:{allowedValues: schema37.properties.authentication.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.authentication.enum,parentSchema:schema37.properties.authentication,data:data21}];
return false;
}
var valid0 = _errs40 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.cost !== undefined){
let data22 = data.cost;
const _errs41 = errors;
if(errors === _errs41){
if(data22 && typeof data22 == "object" && !Array.isArray(data22)){
let missing4;
if(((data22.normal === undefined) && (missing4 = "normal")) || ((data22.worst === undefined) && (missing4 = "worst"))){
validate89.errors = [{instancePath:instancePath+"/cost",schemaPath:"#/properties/cost/required",keyword:"required",params:{missingProperty: missing4},message:"must have required property '"+missing4+"'",schema:schema37.properties.cost.required,parentSchema:schema37.properties.cost,data:data22}];
return false;
}
else {
if(data22.normal !== undefined){
let data23 = data22.normal;
const _errs44 = errors;
if(!((((((data23 === "O(1)") || (data23 === "O(log n)")) || (data23 === "O(n)")) || (data23 === "O(n log n)")) || (data23 === "O(n^2)")) || (data23 === "O(n^3)"))){
validate89.errors = [{instancePath:instancePath+"/cost/normal",schemaPath:"#/properties/cost/properties/normal/enum",keyword:"enum",params:{allowedValues: schema37.properties.cost.properties.normal.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.cost.properties.normal.enum,parentSchema:schema37.properties.cost.properties.normal,data:data23}];
return false;
}
var valid7 = _errs44 === errors;
}
else {
var valid7 = true;
}
if(valid7){
if(data22.worst !== undefined){
let data24 = data22.worst;
const _errs45 = errors;
if(!((((((data24 === "O(1)") || (data24 === "O(log n)")) || (data24 === "O(n)")) || (data24 === "O(n log n)")) || (data24 === "O(n^2)")) || (data24 === "O(n^3)"))){
validate89.errors = [{instancePath:instancePath+"/cost/worst",schemaPath:"#/properties/cost/properties/worst/enum",keyword:"enum",params:{allowedValues: schema37.properties.cost.properties.worst.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.cost.properties.worst.enum,parentSchema:schema37.properties.cost.properties.worst,data:data24}];
return false;
}
var valid7 = _errs45 === errors;
}
else {
var valid7 = true;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/cost",schemaPath:"#/properties/cost/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.cost.type,parentSchema:schema37.properties.cost,data:data22}];
return false;
}
}
var valid0 = _errs41 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.capabilities !== undefined){
let data25 = data.capabilities;
const _errs46 = errors;
if(errors === _errs46){
if(data25 && typeof data25 == "object" && !Array.isArray(data25)){
let missing5;
if(((((((((data25.leader === undefined) && (missing5 = "leader")) || ((data25.leases === undefined) && (missing5 = "leases"))) || ((data25.learners === undefined) && (missing5 = "learners"))) || ((data25.weights === undefined) && (missing5 = "weights"))) || ((data25.evidence === undefined) && (missing5 = "evidence"))) || ((data25.membership === undefined) && (missing5 = "membership"))) || ((data25.snapshot === undefined) && (missing5 = "snapshot"))) || ((data25.stop === undefined) && (missing5 = "stop"))){
validate89.errors = [{instancePath:instancePath+"/capabilities",schemaPath:"#/properties/capabilities/required",keyword:"required",params:{missingProperty: missing5},message:"must have required property '"+missing5+"'",schema:schema37.properties.capabilities.required,parentSchema:schema37.properties.capabilities,data:data25}];
return false;
}
else {
if(data25.leader !== undefined){
let data26 = data25.leader;
const _errs49 = errors;
if(typeof data26 !== "boolean"){
validate89.errors = [{instancePath:instancePath+"/capabilities/leader",schemaPath:"#/properties/capabilities/properties/leader/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema37.properties.capabilities.properties.leader.type,parentSchema:schema37.properties.capabilities.properties.leader,data:data26}];
return false;
}
var valid8 = _errs49 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.transfer !== undefined){
let data27 = data25.transfer;
const _errs51 = errors;
if(true !== data27){
validate89.errors = [{instancePath:instancePath+"/capabilities/transfer",schemaPath:"#/properties/capabilities/properties/transfer/const",keyword:"const",params:{allowedValue: true},message:"must be equal to constant",schema:true,parentSchema:schema37.properties.capabilities.properties.transfer,data:data27}];
return false;
}
var valid8 = _errs51 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.resign !== undefined){
let data28 = data25.resign;
const _errs52 = errors;
if(true !== data28){
validate89.errors = [{instancePath:instancePath+"/capabilities/resign",schemaPath:"#/properties/capabilities/properties/resign/const",keyword:"const",params:{allowedValue: true},message:"must be equal to constant",schema:true,parentSchema:schema37.properties.capabilities.properties.resign,data:data28}];
return false;
}
var valid8 = _errs52 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.leases !== undefined){
let data29 = data25.leases;
const _errs53 = errors;
if(typeof data29 !== "boolean"){
validate89.errors = [{instancePath:instancePath+"/capabilities/leases",schemaPath:"#/properties/capabilities/properties/leases/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema37.properties.capabilities.properties.leases.type,parentSchema:schema37.properties.capabilities.properties.leases,data:data29}];
return false;
}
var valid8 = _errs53 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.clock !== undefined){
let data30 = data25.clock;
const _errs55 = errors;
if(true !== data30){
validate89.errors = [{instancePath:instancePath+"/capabilities/clock",schemaPath:"#/properties/capabilities/properties/clock/const",keyword:"const",params:{allowedValue: true},message:"must be equal to constant",schema:true,parentSchema:schema37.properties.capabilities.properties.clock,data:data30}];
return false;
}
var valid8 = _errs55 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.learners !== undefined){
let data31 = data25.learners;
const _errs56 = errors;
if(typeof data31 !== "boolean"){
validate89.errors = [{instancePath:instancePath+"/capabilities/learners",schemaPath:"#/properties/capabilities/properties/learners/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema37.properties.capabilities.properties.learners.type,parentSchema:schema37.properties.capabilities.properties.learners,data:data31}];
return false;
}
var valid8 = _errs56 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.weights !== undefined){
let data32 = data25.weights;
const _errs58 = errors;
if(typeof data32 !== "boolean"){
validate89.errors = [{instancePath:instancePath+"/capabilities/weights",schemaPath:"#/properties/capabilities/properties/weights/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema37.properties.capabilities.properties.weights.type,parentSchema:schema37.properties.capabilities.properties.weights,data:data32}];
return false;
}
var valid8 = _errs58 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.evidence !== undefined){
let data33 = data25.evidence;
const _errs60 = errors;
if(typeof data33 !== "boolean"){
validate89.errors = [{instancePath:instancePath+"/capabilities/evidence",schemaPath:"#/properties/capabilities/properties/evidence/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema37.properties.capabilities.properties.evidence.type,parentSchema:schema37.properties.capabilities.properties.evidence,data:data33}];
return false;
}
var valid8 = _errs60 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.membership !== undefined){
let data34 = data25.membership;
const _errs62 = errors;
if(!(((data34 === "none") || (data34 === "joint")) || (data34 === "epoch"))){
validate89.errors = [{instancePath:instancePath+"/capabilities/membership",schemaPath:"#/properties/capabilities/properties/membership/enum",keyword:"enum",params:{allowedValues: schema37.properties.capabilities.properties.membership.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.capabilities.properties.membership.enum,parentSchema:schema37.properties.capabilities.properties.membership,data:data34}];
return false;
}
var valid8 = _errs62 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.snapshot !== undefined){
let data35 = data25.snapshot;
const _errs63 = errors;
if(!(((data35 === "none") || (data35 === "log")) || (data35 === "state"))){
validate89.errors = [{instancePath:instancePath+"/capabilities/snapshot",schemaPath:"#/properties/capabilities/properties/snapshot/enum",keyword:"enum",params:{allowedValues: schema37.properties.capabilities.properties.snapshot.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.capabilities.properties.snapshot.enum,parentSchema:schema37.properties.capabilities.properties.snapshot,data:data35}];
return false;
}
var valid8 = _errs63 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.stop !== undefined){
let data36 = data25.stop;
const _errs64 = errors;
if(!(((data36 === "none") || (data36 === "stop-sign")) || (data36 === "frontier"))){
validate89.errors = [{instancePath:instancePath+"/capabilities/stop",schemaPath:"#/properties/capabilities/properties/stop/enum",keyword:"enum",params:{allowedValues: schema37.properties.capabilities.properties.stop.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.capabilities.properties.stop.enum,parentSchema:schema37.properties.capabilities.properties.stop,data:data36}];
return false;
}
var valid8 = _errs64 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.maxFeatureVersion !== undefined){
let data37 = data25.maxFeatureVersion;
const _errs65 = errors;
if(!(((typeof data37 == "number") && (!(data37 % 1) && !isNaN(data37))) && (isFinite(data37)))){
validate89.errors = [{instancePath:instancePath+"/capabilities/maxFeatureVersion",schemaPath:"#/properties/capabilities/properties/maxFeatureVersion/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.capabilities.properties.maxFeatureVersion.type,parentSchema:schema37.properties.capabilities.properties.maxFeatureVersion,data:data37}];
return false;
}
if(errors === _errs65){
if((typeof data37 == "number") && (isFinite(data37))){
if(data37 < 1 || isNaN(data37)){
validate89.errors = [{instancePath:instancePath+"/capabilities/maxFeatureVersion",schemaPath:"#/properties/capabilities/properties/maxFeatureVersion/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema37.properties.capabilities.properties.maxFeatureVersion,data:data37}];
return false;
}
}
}
var valid8 = _errs65 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.keyed !== undefined){
let data38 = data25.keyed;
const _errs67 = errors;
if(errors === _errs67){
if(data38 && typeof data38 == "object" && !Array.isArray(data38)){
let missing6;
if((data38.watch === undefined) && (missing6 = "watch")){
validate89.errors = [{instancePath:instancePath+"/capabilities/keyed",schemaPath:"#/properties/capabilities/properties/keyed/required",keyword:"required",params:{missingProperty: missing6},message:"must have required property '"+missing6+"'",schema:schema37.properties.capabilities.properties.keyed.required,parentSchema:schema37.properties.capabilities.properties.keyed,data:data38}];
return false;
}
else {
if(data38.watch !== undefined){
let data39 = data38.watch;
if(typeof data39 !== "boolean"){
validate89.errors = [{instancePath:instancePath+"/capabilities/keyed/watch",schemaPath:"#/properties/capabilities/properties/keyed/properties/watch/type",keyword:"type",params:{type: "boolean"},message:"must be boolean",schema:schema37.properties.capabilities.properties.keyed.properties.watch.type,parentSchema:schema37.properties.capabilities.properties.keyed.properties.watch,data:data39}];
return false;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/capabilities/keyed",schemaPath:"#/properties/capabilities/properties/keyed/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.capabilities.properties.keyed.type,parentSchema:schema37.properties.capabilities.properties.keyed,data:data38}];
return false;
}
}
var valid8 = _errs67 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.exports !== undefined){
let data40 = data25.exports;
const _errs72 = errors;
if(true !== data40){
validate89.errors = [{instancePath:instancePath+"/capabilities/exports",schemaPath:"#/properties/capabilities/properties/exports/const",keyword:"const",params:{allowedValue: true},message:"must be equal to constant",schema:true,parentSchema:schema37.properties.capabilities.properties.exports,data:data40}];
return false;
}
var valid8 = _errs72 === errors;
}
else {
var valid8 = true;
}
if(valid8){
if(data25.continues !== undefined){
let data41 = data25.continues;
const _errs73 = errors;
if(errors === _errs73){
if(data41 && typeof data41 == "object" && !Array.isArray(data41)){
let missing7;
if((data41.fixedSettings === undefined) && (missing7 = "fixedSettings")){
validate89.errors = [{instancePath:instancePath+"/capabilities/continues",schemaPath:"#/properties/capabilities/properties/continues/required",keyword:"required",params:{missingProperty: missing7},message:"must have required property '"+missing7+"'",schema:schema37.properties.capabilities.properties.continues.required,parentSchema:schema37.properties.capabilities.properties.continues,data:data41}];
return false;
}
else {
if(data41.fixedSettings !== undefined){
let data42 = data41.fixedSettings;
const _errs76 = errors;
if(errors === _errs76){
if(Array.isArray(data42)){
var valid11 = true;
const len3 = data42.length;
for(let i3=0; i3<len3; i3++){
let data43 = data42[i3];
const _errs78 = errors;
if(typeof data43 !== "string"){
validate89.errors = [{instancePath:instancePath+"/capabilities/continues/fixedSettings/" + i3,schemaPath:"#/properties/capabilities/properties/continues/properties/fixedSettings/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema37.properties.capabilities.properties.continues.properties.fixedSettings.items.type,parentSchema:schema37.properties.capabilities.properties.continues.properties.fixedSettings.items,data:data43}];
return false;
}
var valid11 = _errs78 === errors;
if(!valid11){
break;
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/capabilities/continues/fixedSettings",schemaPath:"#/properties/capabilities/properties/continues/properties/fixedSettings/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema37.properties.capabilities.properties.continues.properties.fixedSettings.type,parentSchema:schema37.properties.capabilities.properties.continues.properties.fixedSettings,data:data42}];
return false;
}
}
var valid10 = _errs76 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data41.salvages !== undefined){
let data44 = data41.salvages;
const _errs80 = errors;
if(true !== data44){
validate89.errors = [{instancePath:instancePath+"/capabilities/continues/salvages",schemaPath:"#/properties/capabilities/properties/continues/properties/salvages/const",keyword:"const",params:{allowedValue: true},message:"must be equal to constant",schema:true,parentSchema:schema37.properties.capabilities.properties.continues.properties.salvages,data:data44}];
return false;
}
var valid10 = _errs80 === errors;
}
else {
var valid10 = true;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/capabilities/continues",schemaPath:"#/properties/capabilities/properties/continues/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.capabilities.properties.continues.type,parentSchema:schema37.properties.capabilities.properties.continues,data:data41}];
return false;
}
}
var valid8 = _errs73 === errors;
}
else {
var valid8 = true;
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
validate89.errors = [{instancePath:instancePath+"/capabilities",schemaPath:"#/properties/capabilities/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.capabilities.type,parentSchema:schema37.properties.capabilities,data:data25}];
return false;
}
}
var valid0 = _errs46 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.api !== undefined){
let data45 = data.api;
const _errs81 = errors;
if(errors === _errs81){
if(data45 && typeof data45 == "object" && !Array.isArray(data45)){
for(const key0 in data45){
const _errs83 = errors;
if(errors === _errs83){
if(typeof key0 === "string"){
if(!pattern98.test(key0)){
const err0 = {instancePath:instancePath+"/api",schemaPath:"#/properties/api/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[a-z][\\w.-]{0,63}$"},message:"must match pattern \""+"^[a-z][\\w.-]{0,63}$"+"\"",schema:"^[a-z][\\w.-]{0,63}$",parentSchema:schema37.properties.api.propertyNames,data:key0,propertyName:key0};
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
const err1 = {instancePath:instancePath+"/api",schemaPath:"#/properties/api/propertyNames/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema37.properties.api.propertyNames.type,parentSchema:schema37.properties.api.propertyNames,data:key0,propertyName:key0};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
}
}
var valid12 = _errs83 === errors;
if(!valid12){
const err2 = {instancePath:instancePath+"/api",schemaPath:"#/properties/api/propertyNames",keyword:"propertyNames",params:{propertyName: key0},message:"property name must be valid",schema:schema37.properties.api.propertyNames,parentSchema:schema37.properties.api,data:data45};
if(vErrors === null){
vErrors = [err2];
}
else {
vErrors.push(err2);
}
errors++;
validate89.errors = vErrors;
return false;
break;
}
}
if(valid12){
for(const key1 in data45){
let data46 = data45[key1];
const _errs86 = errors;
if(errors === _errs86){
if(data46 && typeof data46 == "object" && !Array.isArray(data46)){
let missing8;
if(((((data46.summary === undefined) && (missing8 = "summary")) || ((data46.access === undefined) && (missing8 = "access"))) || ((data46.input === undefined) && (missing8 = "input"))) || ((data46.output === undefined) && (missing8 = "output"))){
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/api/additionalProperties/required",keyword:"required",params:{missingProperty: missing8},message:"must have required property '"+missing8+"'",schema:schema37.properties.api.additionalProperties.required,parentSchema:schema37.properties.api.additionalProperties,data:data46}];
return false;
}
else {
if(data46.summary !== undefined){
let data47 = data46.summary;
const _errs89 = errors;
if(errors === _errs89){
if(typeof data47 === "string"){
if(data47.length < 1){
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/summary",schemaPath:"#/properties/api/additionalProperties/properties/summary/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema37.properties.api.additionalProperties.properties.summary,data:data47}];
return false;
}
}
else {
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/summary",schemaPath:"#/properties/api/additionalProperties/properties/summary/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema37.properties.api.additionalProperties.properties.summary.type,parentSchema:schema37.properties.api.additionalProperties.properties.summary,data:data47}];
return false;
}
}
var valid14 = _errs89 === errors;
}
else {
var valid14 = true;
}
if(valid14){
if(data46.access !== undefined){
let data48 = data46.access;
const _errs91 = errors;
if(!(((data48 === "read") || (data48 === "write")) || (data48 === "delete"))){
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/access",schemaPath:"#/properties/api/additionalProperties/properties/access/enum",keyword:"enum",params:{allowedValues: schema37.properties.api.additionalProperties.properties.access.enum},message:"must be equal to one of the allowed values",schema:schema37.properties.api.additionalProperties.properties.access.enum,parentSchema:schema37.properties.api.additionalProperties.properties.access,data:data48}];
return false;
}
var valid14 = _errs91 === errors;
}
else {
var valid14 = true;
}
if(valid14){
if(data46.input !== undefined){
let data49 = data46.input;
const _errs92 = errors;
if(errors === _errs92){
if(data49 && typeof data49 == "object" && !Array.isArray(data49)){
}
else {
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/input",schemaPath:"#/properties/api/additionalProperties/properties/input/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.api.additionalProperties.properties.input.type,parentSchema:schema37.properties.api.additionalProperties.properties.input,data:data49}];
return false;
}
}
var valid14 = _errs92 === errors;
}
else {
var valid14 = true;
}
if(valid14){
if(data46.output !== undefined){
let data50 = data46.output;
const _errs95 = errors;
if(errors === _errs95){
if(data50 && typeof data50 == "object" && !Array.isArray(data50)){
}
else {
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/output",schemaPath:"#/properties/api/additionalProperties/properties/output/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.api.additionalProperties.properties.output.type,parentSchema:schema37.properties.api.additionalProperties.properties.output,data:data50}];
return false;
}
}
var valid14 = _errs95 === errors;
}
else {
var valid14 = true;
}
if(valid14){
if(data46.featureVersion !== undefined){
let data51 = data46.featureVersion;
const _errs98 = errors;
if(!(((typeof data51 == "number") && (!(data51 % 1) && !isNaN(data51))) && (isFinite(data51)))){
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/featureVersion",schemaPath:"#/properties/api/additionalProperties/properties/featureVersion/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.api.additionalProperties.properties.featureVersion.type,parentSchema:schema37.properties.api.additionalProperties.properties.featureVersion,data:data51}];
return false;
}
if(errors === _errs98){
if((typeof data51 == "number") && (isFinite(data51))){
if(data51 < 1 || isNaN(data51)){
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/featureVersion",schemaPath:"#/properties/api/additionalProperties/properties/featureVersion/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema37.properties.api.additionalProperties.properties.featureVersion,data:data51}];
return false;
}
}
}
var valid14 = _errs98 === errors;
}
else {
var valid14 = true;
}
if(valid14){
if(data46.follows !== undefined){
let data52 = data46.follows;
const _errs100 = errors;
if(true !== data52){
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1")+"/follows",schemaPath:"#/properties/api/additionalProperties/properties/follows/const",keyword:"const",params:{allowedValue: true},message:"must be equal to constant",schema:true,parentSchema:schema37.properties.api.additionalProperties.properties.follows,data:data52}];
return false;
}
var valid14 = _errs100 === errors;
}
else {
var valid14 = true;
}
}
}
}
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/api/" + key1.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/api/additionalProperties/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.api.additionalProperties.type,parentSchema:schema37.properties.api.additionalProperties,data:data46}];
return false;
}
}
var valid13 = _errs86 === errors;
if(!valid13){
break;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/api",schemaPath:"#/properties/api/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.api.type,parentSchema:schema37.properties.api,data:data45}];
return false;
}
}
var valid0 = _errs81 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.limits !== undefined){
let data53 = data.limits;
const _errs101 = errors;
if(errors === _errs101){
if(data53 && typeof data53 == "object" && !Array.isArray(data53)){
if(data53.keyBytes !== undefined){
const _errs104 = errors;
if(!(validate90(data53.keyBytes, {instancePath:instancePath+"/limits/keyBytes",parentData:data53,parentDataProperty:"keyBytes",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate90.errors : vErrors.concat(validate90.errors);
errors = vErrors.length;
}
var valid15 = _errs104 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data53.valueBytes !== undefined){
const _errs105 = errors;
if(!(validate90(data53.valueBytes, {instancePath:instancePath+"/limits/valueBytes",parentData:data53,parentDataProperty:"valueBytes",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate90.errors : vErrors.concat(validate90.errors);
errors = vErrors.length;
}
var valid15 = _errs105 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data53.stateBytes !== undefined){
const _errs106 = errors;
if(!(validate90(data53.stateBytes, {instancePath:instancePath+"/limits/stateBytes",parentData:data53,parentDataProperty:"stateBytes",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate90.errors : vErrors.concat(validate90.errors);
errors = vErrors.length;
}
var valid15 = _errs106 === errors;
}
else {
var valid15 = true;
}
if(valid15){
if(data53.keys !== undefined){
const _errs107 = errors;
if(!(validate90(data53.keys, {instancePath:instancePath+"/limits/keys",parentData:data53,parentDataProperty:"keys",rootData,dynamicAnchors}))){
vErrors = vErrors === null ? validate90.errors : vErrors.concat(validate90.errors);
errors = vErrors.length;
}
var valid15 = _errs107 === errors;
}
else {
var valid15 = true;
}
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/limits",schemaPath:"#/properties/limits/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.limits.type,parentSchema:schema37.properties.limits,data:data53}];
return false;
}
}
var valid0 = _errs101 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.resettingSettings !== undefined){
let data58 = data.resettingSettings;
const _errs108 = errors;
if(errors === _errs108){
if(Array.isArray(data58)){
var valid16 = true;
const len4 = data58.length;
for(let i4=0; i4<len4; i4++){
let data59 = data58[i4];
const _errs110 = errors;
if(typeof data59 !== "string"){
validate89.errors = [{instancePath:instancePath+"/resettingSettings/" + i4,schemaPath:"#/properties/resettingSettings/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema37.properties.resettingSettings.items.type,parentSchema:schema37.properties.resettingSettings.items,data:data59}];
return false;
}
var valid16 = _errs110 === errors;
if(!valid16){
break;
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/resettingSettings",schemaPath:"#/properties/resettingSettings/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema37.properties.resettingSettings.type,parentSchema:schema37.properties.resettingSettings,data:data58}];
return false;
}
}
var valid0 = _errs108 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.formerSettings !== undefined){
let data60 = data.formerSettings;
const _errs112 = errors;
if(errors === _errs112){
if(data60 && typeof data60 == "object" && !Array.isArray(data60)){
for(const key2 in data60){
let data61 = data60[key2];
const _errs115 = errors;
if((typeof data61 !== "string") && (data61 !== null)){
validate89.errors = [{instancePath:instancePath+"/formerSettings/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/formerSettings/additionalProperties/type",keyword:"type",params:{type: schema37.properties.formerSettings.additionalProperties.type},message:"must be string,null",schema:schema37.properties.formerSettings.additionalProperties.type,parentSchema:schema37.properties.formerSettings.additionalProperties,data:data61}];
return false;
}
if(errors === _errs115){
if(typeof data61 === "string"){
if(data61.length < 1){
validate89.errors = [{instancePath:instancePath+"/formerSettings/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/formerSettings/additionalProperties/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema37.properties.formerSettings.additionalProperties,data:data61}];
return false;
}
}
}
var valid17 = _errs115 === errors;
if(!valid17){
break;
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/formerSettings",schemaPath:"#/properties/formerSettings/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.formerSettings.type,parentSchema:schema37.properties.formerSettings,data:data60}];
return false;
}
}
var valid0 = _errs112 === errors;
}
else {
var valid0 = true;
}
if(valid0){
if(data.formats !== undefined){
let data62 = data.formats;
const _errs117 = errors;
if(errors === _errs117){
if(data62 && typeof data62 == "object" && !Array.isArray(data62)){
let missing9;
if(((data62.min === undefined) && (missing9 = "min")) || ((data62.max === undefined) && (missing9 = "max"))){
validate89.errors = [{instancePath:instancePath+"/formats",schemaPath:"#/properties/formats/required",keyword:"required",params:{missingProperty: missing9},message:"must have required property '"+missing9+"'",schema:schema37.properties.formats.required,parentSchema:schema37.properties.formats,data:data62}];
return false;
}
else {
if(data62.min !== undefined){
let data63 = data62.min;
const _errs120 = errors;
if(!(((typeof data63 == "number") && (!(data63 % 1) && !isNaN(data63))) && (isFinite(data63)))){
validate89.errors = [{instancePath:instancePath+"/formats/min",schemaPath:"#/properties/formats/properties/min/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.formats.properties.min.type,parentSchema:schema37.properties.formats.properties.min,data:data63}];
return false;
}
if(errors === _errs120){
if((typeof data63 == "number") && (isFinite(data63))){
if(data63 > 65535 || isNaN(data63)){
validate89.errors = [{instancePath:instancePath+"/formats/min",schemaPath:"#/properties/formats/properties/min/maximum",keyword:"maximum",params:{comparison: "<=", limit: 65535},message:"must be <= 65535",schema:65535,parentSchema:schema37.properties.formats.properties.min,data:data63}];
return false;
}
else {
if(data63 < 1 || isNaN(data63)){
validate89.errors = [{instancePath:instancePath+"/formats/min",schemaPath:"#/properties/formats/properties/min/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema37.properties.formats.properties.min,data:data63}];
return false;
}
}
}
}
var valid18 = _errs120 === errors;
}
else {
var valid18 = true;
}
if(valid18){
if(data62.max !== undefined){
let data64 = data62.max;
const _errs122 = errors;
if(!(((typeof data64 == "number") && (!(data64 % 1) && !isNaN(data64))) && (isFinite(data64)))){
validate89.errors = [{instancePath:instancePath+"/formats/max",schemaPath:"#/properties/formats/properties/max/type",keyword:"type",params:{type: "integer"},message:"must be integer",schema:schema37.properties.formats.properties.max.type,parentSchema:schema37.properties.formats.properties.max,data:data64}];
return false;
}
if(errors === _errs122){
if((typeof data64 == "number") && (isFinite(data64))){
if(data64 > 65535 || isNaN(data64)){
validate89.errors = [{instancePath:instancePath+"/formats/max",schemaPath:"#/properties/formats/properties/max/maximum",keyword:"maximum",params:{comparison: "<=", limit: 65535},message:"must be <= 65535",schema:65535,parentSchema:schema37.properties.formats.properties.max,data:data64}];
return false;
}
else {
if(data64 < 1 || isNaN(data64)){
validate89.errors = [{instancePath:instancePath+"/formats/max",schemaPath:"#/properties/formats/properties/max/minimum",keyword:"minimum",params:{comparison: ">=", limit: 1},message:"must be >= 1",schema:1,parentSchema:schema37.properties.formats.properties.max,data:data64}];
return false;
}
}
}
}
var valid18 = _errs122 === errors;
}
else {
var valid18 = true;
}
}
}
}
else {
validate89.errors = [{instancePath:instancePath+"/formats",schemaPath:"#/properties/formats/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.properties.formats.type,parentSchema:schema37.properties.formats,data:data62}];
return false;
}
}
var valid0 = _errs117 === errors;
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
}
}
}
}
}
}
}
else {
validate89.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema37.type,parentSchema:schema37,data}];
return false;
}
}
validate89.errors = vErrors;
return errors === 0;
}
validate89.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};

return { 'descriptor': validate89 };
})();
