// Generated from schemas/ by compile-validators.ts; do not edit.
/* oxlint-disable */
// oxfmt-ignore
export const ACCESS_VALIDATORS = (() => {

const schema36 = {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"https://hypersync.io/schemas/access-policy.schema.json","title":"access-policy","description":"The roles, principals and rules that decide what clients may do.","type":"object","required":["version"],"properties":{"version":{"const":1,"description":"1, the version of the format"},"unlisted":{"enum":["credential-role","deny"],"default":"credential-role","description":"credential-role or deny: what applies to a client that is not among the principals"},"roles":{"type":"object","default":{},"maxProperties":256,"propertyNames":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$","description":"a name of 1 to 64 letters, digits, dots, dashes or underscores"},"additionalProperties":{"type":"object","description":"a mapping, which may be empty: {}","properties":{"inherits":{"type":"array","items":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$","description":"a name of 1 to 64 letters, digits, dots, dashes or underscores"},"minItems":1,"maxItems":8,"description":"a list of up to 8 roles whose rules also apply to this role"}},"additionalProperties":false}},"principals":{"type":"object","default":{},"maxProperties":4096,"propertyNames":{"type":"string","minLength":1,"maxLength":128,"description":"the name of a token or certificate"},"additionalProperties":{"type":"object","description":"a mapping, which may be empty: {}","properties":{"tenant":{"type":"string","pattern":"^[a-z0-9][a-z0-9_-]{0,63}$","description":"a name of 1 to 64 lower-case letters, digits, dashes or underscores"},"roles":{"type":"array","items":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$","description":"a name of 1 to 64 letters, digits, dots, dashes or underscores"},"minItems":0,"maxItems":32,"description":"a list of up to 32 roles, which replace the role of the token or certificate"}},"additionalProperties":false}},"rules":{"type":"array","default":[],"maxItems":256,"items":{"type":"object","required":["name","effect","actions"],"properties":{"name":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$","description":"a name of 1 to 64 letters, digits, dots, dashes or underscores"},"effect":{"enum":["allow","deny"]},"actions":{"type":"array","items":{"type":"string","minLength":1,"maxLength":64},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 actions, such as keys:read, keys:* or *"},"roles":{"type":"array","items":{"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$","description":"a name of 1 to 64 letters, digits, dots, dashes or underscores"},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 roles"},"principals":{"type":"array","items":{"type":"string","minLength":1,"maxLength":128,"description":"the name of a token or certificate"},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 principals"},"tenants":{"type":"array","items":{"type":"string","minLength":1,"maxLength":64},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 tenants, or * for any tenant"},"prefixes":{"type":"array","items":{"type":"string","minLength":1,"maxLength":1024},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 key prefixes, which may contain ${tenant}"},"owners":{"type":"array","items":{"type":"string","minLength":1,"maxLength":64},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 tenants, * for any tenant, or _shared for personal data of no tenant"},"purposes":{"type":"array","items":{"type":"string","pattern":"^[a-z0-9][a-z0-9._-]{0,39}$","description":"a purpose of 1 to 40 lower-case letters, digits, dots, dashes or underscores"},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 purposes of personal data"},"networks":{"type":"array","items":{"type":"string","minLength":1,"maxLength":64},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 networks, one of which must contain the source address"},"except_networks":{"type":"array","items":{"type":"string","minLength":1,"maxLength":64},"minItems":1,"maxItems":32,"description":"a list of 1 to 32 networks, none of which may contain the source address"},"time":{"type":"object","properties":{"days":{"type":"array","items":{"enum":["mon","tue","wed","thu","fri","sat","sun"]},"minItems":1,"maxItems":7,"description":"a list of days, such as [mon, tue]"},"from":{"type":"string","pattern":"^([01][0-9]|2[0-3]):[0-5][0-9]$","description":"a time of day from 00:00 to 23:59"},"to":{"type":"string","pattern":"^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$","description":"a time of day from 00:00 to 24:00"},"zone":{"type":"string","minLength":1,"maxLength":64,"default":"UTC","description":"an IANA time zone"},"not_before":{"type":"string","maxLength":64,"description":"a time such as 2030-01-31T17:00:00Z"},"not_after":{"type":"string","maxLength":64,"description":"a time such as 2030-01-31T17:00:00Z"}},"additionalProperties":false}},"additionalProperties":false}}},"additionalProperties":false};
const pattern89 = new RegExp("^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$", "u");
const pattern91 = new RegExp("^[a-z0-9][a-z0-9_-]{0,63}$", "u");
const pattern95 = new RegExp("^[a-z0-9][a-z0-9._-]{0,39}$", "u");
const pattern96 = new RegExp("^([01][0-9]|2[0-3]):[0-5][0-9]$", "u");
const pattern97 = new RegExp("^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$", "u");
const func1 = Object.prototype.hasOwnProperty;

function validate88(data, {instancePath="", parentData, parentDataProperty, rootData=data, dynamicAnchors={}}={}){
/*# sourceURL="https://hypersync.io/schemas/access-policy.schema.json" */;
let vErrors = null;
let errors = 0;
const evaluated0 = validate88.evaluated;
if(evaluated0.dynamicProps){
evaluated0.props = undefined;
}
if(evaluated0.dynamicItems){
evaluated0.items = undefined;
}
if(errors === 0){
if(data && typeof data == "object" && !Array.isArray(data)){
if(data.unlisted === undefined){
data.unlisted = "credential-role";
}
if(data.roles === undefined){
data.roles = {};
}
if(data.principals === undefined){
data.principals = {};
}
if(data.rules === undefined){
data.rules = [];
}
let missing0;
if((data.version === undefined) && (missing0 = "version")){
validate88.errors = [{instancePath,schemaPath:"#/required",keyword:"required",params:{missingProperty: missing0},message:"must have required property '"+missing0+"'",schema:schema36.required,parentSchema:schema36,data}];
return false;
}
else {
const _errs1 = errors;
for(const key0 in data){
if(!(((((key0 === "version") || (key0 === "unlisted")) || (key0 === "roles")) || (key0 === "principals")) || (key0 === "rules"))){
validate88.errors = [{instancePath,schemaPath:"#/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key0},message:"must NOT have additional properties",schema:false,parentSchema:schema36,data}];
return false;
break;
}
}
if(_errs1 === errors){
if(data.version !== undefined){
let data0 = data.version;
const _errs2 = errors;
if(1 !== data0){
validate88.errors = [{instancePath:instancePath+"/version",schemaPath:"#/properties/version/const",keyword:"const",params:{allowedValue: 1},message:"must be equal to constant",schema:1,parentSchema:schema36.properties.version,data:data0}];
return false;
}
var valid0 = _errs2 === errors;
}
else {
var valid0 = true;
}
if(valid0){
let data1 = data.unlisted;
const _errs3 = errors;
if(!((data1 === "credential-role") || (data1 === "deny"))){
validate88.errors = [{instancePath:instancePath+"/unlisted",schemaPath:"#/properties/unlisted/enum",keyword:"enum",params:{allowedValues: schema36.properties.unlisted.enum},message:"must be equal to one of the allowed values",schema:schema36.properties.unlisted.enum,parentSchema:schema36.properties.unlisted,data:data1}];
return false;
}
var valid0 = _errs3 === errors;
if(valid0){
let data2 = data.roles;
const _errs4 = errors;
if(errors === _errs4){
if(data2 && typeof data2 == "object" && !Array.isArray(data2)){
if(Object.keys(data2).length > 256){
validate88.errors = [{instancePath:instancePath+"/roles",schemaPath:"#/properties/roles/maxProperties",keyword:"maxProperties",params:{limit: 256},message:"must NOT have more than 256 properties",schema:256,parentSchema:schema36.properties.roles,data:data2}];
return false;
}
else {
for(const key1 in data2){
const _errs6 = errors;
if(errors === _errs6){
if(typeof key1 === "string"){
if(!pattern89.test(key1)){
const err0 = {instancePath:instancePath+"/roles",schemaPath:"#/properties/roles/propertyNames/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$",parentSchema:schema36.properties.roles.propertyNames,data:key1,propertyName:key1};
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
const err1 = {instancePath:instancePath+"/roles",schemaPath:"#/properties/roles/propertyNames/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.roles.propertyNames.type,parentSchema:schema36.properties.roles.propertyNames,data:key1,propertyName:key1};
if(vErrors === null){
vErrors = [err1];
}
else {
vErrors.push(err1);
}
errors++;
}
}
var valid1 = _errs6 === errors;
if(!valid1){
const err2 = {instancePath:instancePath+"/roles",schemaPath:"#/properties/roles/propertyNames",keyword:"propertyNames",params:{propertyName: key1},message:"property name must be valid",schema:schema36.properties.roles.propertyNames,parentSchema:schema36.properties.roles,data:data2};
if(vErrors === null){
vErrors = [err2];
}
else {
vErrors.push(err2);
}
errors++;
validate88.errors = vErrors;
return false;
break;
}
}
if(valid1){
for(const key2 in data2){
let data3 = data2[key2];
const _errs9 = errors;
if(errors === _errs9){
if(data3 && typeof data3 == "object" && !Array.isArray(data3)){
const _errs11 = errors;
for(const key3 in data3){
if(!(key3 === "inherits")){
validate88.errors = [{instancePath:instancePath+"/roles/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/roles/additionalProperties/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key3},message:"must NOT have additional properties",schema:false,parentSchema:schema36.properties.roles.additionalProperties,data:data3}];
return false;
break;
}
}
if(_errs11 === errors){
if(data3.inherits !== undefined){
let data4 = data3.inherits;
const _errs12 = errors;
if(errors === _errs12){
if(Array.isArray(data4)){
if(data4.length > 8){
validate88.errors = [{instancePath:instancePath+"/roles/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/inherits",schemaPath:"#/properties/roles/additionalProperties/properties/inherits/maxItems",keyword:"maxItems",params:{limit: 8},message:"must NOT have more than 8 items",schema:8,parentSchema:schema36.properties.roles.additionalProperties.properties.inherits,data:data4}];
return false;
}
else {
if(data4.length < 1){
validate88.errors = [{instancePath:instancePath+"/roles/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/inherits",schemaPath:"#/properties/roles/additionalProperties/properties/inherits/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.roles.additionalProperties.properties.inherits,data:data4}];
return false;
}
else {
var valid4 = true;
const len0 = data4.length;
for(let i0=0; i0<len0; i0++){
let data5 = data4[i0];
const _errs14 = errors;
if(errors === _errs14){
if(typeof data5 === "string"){
if(!pattern89.test(data5)){
validate88.errors = [{instancePath:instancePath+"/roles/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/inherits/" + i0,schemaPath:"#/properties/roles/additionalProperties/properties/inherits/items/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$",parentSchema:schema36.properties.roles.additionalProperties.properties.inherits.items,data:data5}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/roles/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/inherits/" + i0,schemaPath:"#/properties/roles/additionalProperties/properties/inherits/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.roles.additionalProperties.properties.inherits.items.type,parentSchema:schema36.properties.roles.additionalProperties.properties.inherits.items,data:data5}];
return false;
}
}
var valid4 = _errs14 === errors;
if(!valid4){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/roles/" + key2.replace(/~/g, "~0").replace(/\//g, "~1")+"/inherits",schemaPath:"#/properties/roles/additionalProperties/properties/inherits/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.roles.additionalProperties.properties.inherits.type,parentSchema:schema36.properties.roles.additionalProperties.properties.inherits,data:data4}];
return false;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/roles/" + key2.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/roles/additionalProperties/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema36.properties.roles.additionalProperties.type,parentSchema:schema36.properties.roles.additionalProperties,data:data3}];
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
validate88.errors = [{instancePath:instancePath+"/roles",schemaPath:"#/properties/roles/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema36.properties.roles.type,parentSchema:schema36.properties.roles,data:data2}];
return false;
}
}
var valid0 = _errs4 === errors;
if(valid0){
let data6 = data.principals;
const _errs16 = errors;
if(errors === _errs16){
if(data6 && typeof data6 == "object" && !Array.isArray(data6)){
if(Object.keys(data6).length > 4096){
validate88.errors = [{instancePath:instancePath+"/principals",schemaPath:"#/properties/principals/maxProperties",keyword:"maxProperties",params:{limit: 4096},message:"must NOT have more than 4096 properties",schema:4096,parentSchema:schema36.properties.principals,data:data6}];
return false;
}
else {
for(const key4 in data6){
const _errs18 = errors;
if(errors === _errs18){
if(typeof key4 === "string"){
if(key4.length > 128){
const err3 = {instancePath:instancePath+"/principals",schemaPath:"#/properties/principals/propertyNames/maxLength",keyword:"maxLength",params:{limit: 128},message:"must NOT have more than 128 characters",schema:128,parentSchema:schema36.properties.principals.propertyNames,data:key4,propertyName:key4};
if(vErrors === null){
vErrors = [err3];
}
else {
vErrors.push(err3);
}
errors++;
}
else {
if(key4.length < 1){
const err4 = {instancePath:instancePath+"/principals",schemaPath:"#/properties/principals/propertyNames/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.principals.propertyNames,data:key4,propertyName:key4};
if(vErrors === null){
vErrors = [err4];
}
else {
vErrors.push(err4);
}
errors++;
}
}
}
else {
const err5 = {instancePath:instancePath+"/principals",schemaPath:"#/properties/principals/propertyNames/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.principals.propertyNames.type,parentSchema:schema36.properties.principals.propertyNames,data:key4,propertyName:key4};
if(vErrors === null){
vErrors = [err5];
}
else {
vErrors.push(err5);
}
errors++;
}
}
var valid5 = _errs18 === errors;
if(!valid5){
const err6 = {instancePath:instancePath+"/principals",schemaPath:"#/properties/principals/propertyNames",keyword:"propertyNames",params:{propertyName: key4},message:"property name must be valid",schema:schema36.properties.principals.propertyNames,parentSchema:schema36.properties.principals,data:data6};
if(vErrors === null){
vErrors = [err6];
}
else {
vErrors.push(err6);
}
errors++;
validate88.errors = vErrors;
return false;
break;
}
}
if(valid5){
for(const key5 in data6){
let data7 = data6[key5];
const _errs21 = errors;
if(errors === _errs21){
if(data7 && typeof data7 == "object" && !Array.isArray(data7)){
const _errs23 = errors;
for(const key6 in data7){
if(!((key6 === "tenant") || (key6 === "roles"))){
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/principals/additionalProperties/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key6},message:"must NOT have additional properties",schema:false,parentSchema:schema36.properties.principals.additionalProperties,data:data7}];
return false;
break;
}
}
if(_errs23 === errors){
if(data7.tenant !== undefined){
let data8 = data7.tenant;
const _errs24 = errors;
if(errors === _errs24){
if(typeof data8 === "string"){
if(!pattern91.test(data8)){
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1")+"/tenant",schemaPath:"#/properties/principals/additionalProperties/properties/tenant/pattern",keyword:"pattern",params:{pattern: "^[a-z0-9][a-z0-9_-]{0,63}$"},message:"must match pattern \""+"^[a-z0-9][a-z0-9_-]{0,63}$"+"\"",schema:"^[a-z0-9][a-z0-9_-]{0,63}$",parentSchema:schema36.properties.principals.additionalProperties.properties.tenant,data:data8}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1")+"/tenant",schemaPath:"#/properties/principals/additionalProperties/properties/tenant/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.principals.additionalProperties.properties.tenant.type,parentSchema:schema36.properties.principals.additionalProperties.properties.tenant,data:data8}];
return false;
}
}
var valid7 = _errs24 === errors;
}
else {
var valid7 = true;
}
if(valid7){
if(data7.roles !== undefined){
let data9 = data7.roles;
const _errs26 = errors;
if(errors === _errs26){
if(Array.isArray(data9)){
if(data9.length > 32){
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1")+"/roles",schemaPath:"#/properties/principals/additionalProperties/properties/roles/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.principals.additionalProperties.properties.roles,data:data9}];
return false;
}
else {
if(data9.length < 0){
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1")+"/roles",schemaPath:"#/properties/principals/additionalProperties/properties/roles/minItems",keyword:"minItems",params:{limit: 0},message:"must NOT have fewer than 0 items",schema:0,parentSchema:schema36.properties.principals.additionalProperties.properties.roles,data:data9}];
return false;
}
else {
var valid8 = true;
const len1 = data9.length;
for(let i1=0; i1<len1; i1++){
let data10 = data9[i1];
const _errs28 = errors;
if(errors === _errs28){
if(typeof data10 === "string"){
if(!pattern89.test(data10)){
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1")+"/roles/" + i1,schemaPath:"#/properties/principals/additionalProperties/properties/roles/items/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$",parentSchema:schema36.properties.principals.additionalProperties.properties.roles.items,data:data10}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1")+"/roles/" + i1,schemaPath:"#/properties/principals/additionalProperties/properties/roles/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.principals.additionalProperties.properties.roles.items.type,parentSchema:schema36.properties.principals.additionalProperties.properties.roles.items,data:data10}];
return false;
}
}
var valid8 = _errs28 === errors;
if(!valid8){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1")+"/roles",schemaPath:"#/properties/principals/additionalProperties/properties/roles/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.principals.additionalProperties.properties.roles.type,parentSchema:schema36.properties.principals.additionalProperties.properties.roles,data:data9}];
return false;
}
}
var valid7 = _errs26 === errors;
}
else {
var valid7 = true;
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/principals/" + key5.replace(/~/g, "~0").replace(/\//g, "~1"),schemaPath:"#/properties/principals/additionalProperties/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema36.properties.principals.additionalProperties.type,parentSchema:schema36.properties.principals.additionalProperties,data:data7}];
return false;
}
}
var valid6 = _errs21 === errors;
if(!valid6){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/principals",schemaPath:"#/properties/principals/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema36.properties.principals.type,parentSchema:schema36.properties.principals,data:data6}];
return false;
}
}
var valid0 = _errs16 === errors;
if(valid0){
let data11 = data.rules;
const _errs30 = errors;
if(errors === _errs30){
if(Array.isArray(data11)){
if(data11.length > 256){
validate88.errors = [{instancePath:instancePath+"/rules",schemaPath:"#/properties/rules/maxItems",keyword:"maxItems",params:{limit: 256},message:"must NOT have more than 256 items",schema:256,parentSchema:schema36.properties.rules,data:data11}];
return false;
}
else {
var valid9 = true;
const len2 = data11.length;
for(let i2=0; i2<len2; i2++){
let data12 = data11[i2];
const _errs32 = errors;
if(errors === _errs32){
if(data12 && typeof data12 == "object" && !Array.isArray(data12)){
let missing1;
if((((data12.name === undefined) && (missing1 = "name")) || ((data12.effect === undefined) && (missing1 = "effect"))) || ((data12.actions === undefined) && (missing1 = "actions"))){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2,schemaPath:"#/properties/rules/items/required",keyword:"required",params:{missingProperty: missing1},message:"must have required property '"+missing1+"'",schema:schema36.properties.rules.items.required,parentSchema:schema36.properties.rules.items,data:data12}];
return false;
}
else {
const _errs34 = errors;
for(const key7 in data12){
if(!(func1.call(schema36.properties.rules.items.properties, key7))){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2,schemaPath:"#/properties/rules/items/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key7},message:"must NOT have additional properties",schema:false,parentSchema:schema36.properties.rules.items,data:data12}];
return false;
break;
}
}
if(_errs34 === errors){
if(data12.name !== undefined){
let data13 = data12.name;
const _errs35 = errors;
if(errors === _errs35){
if(typeof data13 === "string"){
if(!pattern89.test(data13)){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/name",schemaPath:"#/properties/rules/items/properties/name/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$",parentSchema:schema36.properties.rules.items.properties.name,data:data13}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/name",schemaPath:"#/properties/rules/items/properties/name/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.name.type,parentSchema:schema36.properties.rules.items.properties.name,data:data13}];
return false;
}
}
var valid10 = _errs35 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.effect !== undefined){
let data14 = data12.effect;
const _errs37 = errors;
if(!((data14 === "allow") || (data14 === "deny"))){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/effect",schemaPath:"#/properties/rules/items/properties/effect/enum",keyword:"enum",params:{allowedValues: schema36.properties.rules.items.properties.effect.enum},message:"must be equal to one of the allowed values",schema:schema36.properties.rules.items.properties.effect.enum,parentSchema:schema36.properties.rules.items.properties.effect,data:data14}];
return false;
}
var valid10 = _errs37 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.actions !== undefined){
let data15 = data12.actions;
const _errs38 = errors;
if(errors === _errs38){
if(Array.isArray(data15)){
if(data15.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/actions",schemaPath:"#/properties/rules/items/properties/actions/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.actions,data:data15}];
return false;
}
else {
if(data15.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/actions",schemaPath:"#/properties/rules/items/properties/actions/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.actions,data:data15}];
return false;
}
else {
var valid11 = true;
const len3 = data15.length;
for(let i3=0; i3<len3; i3++){
let data16 = data15[i3];
const _errs40 = errors;
if(errors === _errs40){
if(typeof data16 === "string"){
if(data16.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/actions/" + i3,schemaPath:"#/properties/rules/items/properties/actions/items/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.actions.items,data:data16}];
return false;
}
else {
if(data16.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/actions/" + i3,schemaPath:"#/properties/rules/items/properties/actions/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.actions.items,data:data16}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/actions/" + i3,schemaPath:"#/properties/rules/items/properties/actions/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.actions.items.type,parentSchema:schema36.properties.rules.items.properties.actions.items,data:data16}];
return false;
}
}
var valid11 = _errs40 === errors;
if(!valid11){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/actions",schemaPath:"#/properties/rules/items/properties/actions/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.actions.type,parentSchema:schema36.properties.rules.items.properties.actions,data:data15}];
return false;
}
}
var valid10 = _errs38 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.roles !== undefined){
let data17 = data12.roles;
const _errs42 = errors;
if(errors === _errs42){
if(Array.isArray(data17)){
if(data17.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/roles",schemaPath:"#/properties/rules/items/properties/roles/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.roles,data:data17}];
return false;
}
else {
if(data17.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/roles",schemaPath:"#/properties/rules/items/properties/roles/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.roles,data:data17}];
return false;
}
else {
var valid12 = true;
const len4 = data17.length;
for(let i4=0; i4<len4; i4++){
let data18 = data17[i4];
const _errs44 = errors;
if(errors === _errs44){
if(typeof data18 === "string"){
if(!pattern89.test(data18)){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/roles/" + i4,schemaPath:"#/properties/rules/items/properties/roles/items/pattern",keyword:"pattern",params:{pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"},message:"must match pattern \""+"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"+"\"",schema:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$",parentSchema:schema36.properties.rules.items.properties.roles.items,data:data18}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/roles/" + i4,schemaPath:"#/properties/rules/items/properties/roles/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.roles.items.type,parentSchema:schema36.properties.rules.items.properties.roles.items,data:data18}];
return false;
}
}
var valid12 = _errs44 === errors;
if(!valid12){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/roles",schemaPath:"#/properties/rules/items/properties/roles/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.roles.type,parentSchema:schema36.properties.rules.items.properties.roles,data:data17}];
return false;
}
}
var valid10 = _errs42 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.principals !== undefined){
let data19 = data12.principals;
const _errs46 = errors;
if(errors === _errs46){
if(Array.isArray(data19)){
if(data19.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/principals",schemaPath:"#/properties/rules/items/properties/principals/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.principals,data:data19}];
return false;
}
else {
if(data19.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/principals",schemaPath:"#/properties/rules/items/properties/principals/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.principals,data:data19}];
return false;
}
else {
var valid13 = true;
const len5 = data19.length;
for(let i5=0; i5<len5; i5++){
let data20 = data19[i5];
const _errs48 = errors;
if(errors === _errs48){
if(typeof data20 === "string"){
if(data20.length > 128){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/principals/" + i5,schemaPath:"#/properties/rules/items/properties/principals/items/maxLength",keyword:"maxLength",params:{limit: 128},message:"must NOT have more than 128 characters",schema:128,parentSchema:schema36.properties.rules.items.properties.principals.items,data:data20}];
return false;
}
else {
if(data20.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/principals/" + i5,schemaPath:"#/properties/rules/items/properties/principals/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.principals.items,data:data20}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/principals/" + i5,schemaPath:"#/properties/rules/items/properties/principals/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.principals.items.type,parentSchema:schema36.properties.rules.items.properties.principals.items,data:data20}];
return false;
}
}
var valid13 = _errs48 === errors;
if(!valid13){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/principals",schemaPath:"#/properties/rules/items/properties/principals/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.principals.type,parentSchema:schema36.properties.rules.items.properties.principals,data:data19}];
return false;
}
}
var valid10 = _errs46 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.tenants !== undefined){
let data21 = data12.tenants;
const _errs50 = errors;
if(errors === _errs50){
if(Array.isArray(data21)){
if(data21.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/tenants",schemaPath:"#/properties/rules/items/properties/tenants/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.tenants,data:data21}];
return false;
}
else {
if(data21.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/tenants",schemaPath:"#/properties/rules/items/properties/tenants/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.tenants,data:data21}];
return false;
}
else {
var valid14 = true;
const len6 = data21.length;
for(let i6=0; i6<len6; i6++){
let data22 = data21[i6];
const _errs52 = errors;
if(errors === _errs52){
if(typeof data22 === "string"){
if(data22.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/tenants/" + i6,schemaPath:"#/properties/rules/items/properties/tenants/items/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.tenants.items,data:data22}];
return false;
}
else {
if(data22.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/tenants/" + i6,schemaPath:"#/properties/rules/items/properties/tenants/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.tenants.items,data:data22}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/tenants/" + i6,schemaPath:"#/properties/rules/items/properties/tenants/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.tenants.items.type,parentSchema:schema36.properties.rules.items.properties.tenants.items,data:data22}];
return false;
}
}
var valid14 = _errs52 === errors;
if(!valid14){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/tenants",schemaPath:"#/properties/rules/items/properties/tenants/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.tenants.type,parentSchema:schema36.properties.rules.items.properties.tenants,data:data21}];
return false;
}
}
var valid10 = _errs50 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.prefixes !== undefined){
let data23 = data12.prefixes;
const _errs54 = errors;
if(errors === _errs54){
if(Array.isArray(data23)){
if(data23.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/prefixes",schemaPath:"#/properties/rules/items/properties/prefixes/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.prefixes,data:data23}];
return false;
}
else {
if(data23.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/prefixes",schemaPath:"#/properties/rules/items/properties/prefixes/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.prefixes,data:data23}];
return false;
}
else {
var valid15 = true;
const len7 = data23.length;
for(let i7=0; i7<len7; i7++){
let data24 = data23[i7];
const _errs56 = errors;
if(errors === _errs56){
if(typeof data24 === "string"){
if(data24.length > 1024){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/prefixes/" + i7,schemaPath:"#/properties/rules/items/properties/prefixes/items/maxLength",keyword:"maxLength",params:{limit: 1024},message:"must NOT have more than 1024 characters",schema:1024,parentSchema:schema36.properties.rules.items.properties.prefixes.items,data:data24}];
return false;
}
else {
if(data24.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/prefixes/" + i7,schemaPath:"#/properties/rules/items/properties/prefixes/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.prefixes.items,data:data24}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/prefixes/" + i7,schemaPath:"#/properties/rules/items/properties/prefixes/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.prefixes.items.type,parentSchema:schema36.properties.rules.items.properties.prefixes.items,data:data24}];
return false;
}
}
var valid15 = _errs56 === errors;
if(!valid15){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/prefixes",schemaPath:"#/properties/rules/items/properties/prefixes/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.prefixes.type,parentSchema:schema36.properties.rules.items.properties.prefixes,data:data23}];
return false;
}
}
var valid10 = _errs54 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.owners !== undefined){
let data25 = data12.owners;
const _errs58 = errors;
if(errors === _errs58){
if(Array.isArray(data25)){
if(data25.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/owners",schemaPath:"#/properties/rules/items/properties/owners/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.owners,data:data25}];
return false;
}
else {
if(data25.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/owners",schemaPath:"#/properties/rules/items/properties/owners/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.owners,data:data25}];
return false;
}
else {
var valid16 = true;
const len8 = data25.length;
for(let i8=0; i8<len8; i8++){
let data26 = data25[i8];
const _errs60 = errors;
if(errors === _errs60){
if(typeof data26 === "string"){
if(data26.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/owners/" + i8,schemaPath:"#/properties/rules/items/properties/owners/items/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.owners.items,data:data26}];
return false;
}
else {
if(data26.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/owners/" + i8,schemaPath:"#/properties/rules/items/properties/owners/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.owners.items,data:data26}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/owners/" + i8,schemaPath:"#/properties/rules/items/properties/owners/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.owners.items.type,parentSchema:schema36.properties.rules.items.properties.owners.items,data:data26}];
return false;
}
}
var valid16 = _errs60 === errors;
if(!valid16){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/owners",schemaPath:"#/properties/rules/items/properties/owners/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.owners.type,parentSchema:schema36.properties.rules.items.properties.owners,data:data25}];
return false;
}
}
var valid10 = _errs58 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.purposes !== undefined){
let data27 = data12.purposes;
const _errs62 = errors;
if(errors === _errs62){
if(Array.isArray(data27)){
if(data27.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/purposes",schemaPath:"#/properties/rules/items/properties/purposes/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.purposes,data:data27}];
return false;
}
else {
if(data27.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/purposes",schemaPath:"#/properties/rules/items/properties/purposes/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.purposes,data:data27}];
return false;
}
else {
var valid17 = true;
const len9 = data27.length;
for(let i9=0; i9<len9; i9++){
let data28 = data27[i9];
const _errs64 = errors;
if(errors === _errs64){
if(typeof data28 === "string"){
if(!pattern95.test(data28)){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/purposes/" + i9,schemaPath:"#/properties/rules/items/properties/purposes/items/pattern",keyword:"pattern",params:{pattern: "^[a-z0-9][a-z0-9._-]{0,39}$"},message:"must match pattern \""+"^[a-z0-9][a-z0-9._-]{0,39}$"+"\"",schema:"^[a-z0-9][a-z0-9._-]{0,39}$",parentSchema:schema36.properties.rules.items.properties.purposes.items,data:data28}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/purposes/" + i9,schemaPath:"#/properties/rules/items/properties/purposes/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.purposes.items.type,parentSchema:schema36.properties.rules.items.properties.purposes.items,data:data28}];
return false;
}
}
var valid17 = _errs64 === errors;
if(!valid17){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/purposes",schemaPath:"#/properties/rules/items/properties/purposes/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.purposes.type,parentSchema:schema36.properties.rules.items.properties.purposes,data:data27}];
return false;
}
}
var valid10 = _errs62 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.networks !== undefined){
let data29 = data12.networks;
const _errs66 = errors;
if(errors === _errs66){
if(Array.isArray(data29)){
if(data29.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/networks",schemaPath:"#/properties/rules/items/properties/networks/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.networks,data:data29}];
return false;
}
else {
if(data29.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/networks",schemaPath:"#/properties/rules/items/properties/networks/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.networks,data:data29}];
return false;
}
else {
var valid18 = true;
const len10 = data29.length;
for(let i10=0; i10<len10; i10++){
let data30 = data29[i10];
const _errs68 = errors;
if(errors === _errs68){
if(typeof data30 === "string"){
if(data30.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/networks/" + i10,schemaPath:"#/properties/rules/items/properties/networks/items/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.networks.items,data:data30}];
return false;
}
else {
if(data30.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/networks/" + i10,schemaPath:"#/properties/rules/items/properties/networks/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.networks.items,data:data30}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/networks/" + i10,schemaPath:"#/properties/rules/items/properties/networks/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.networks.items.type,parentSchema:schema36.properties.rules.items.properties.networks.items,data:data30}];
return false;
}
}
var valid18 = _errs68 === errors;
if(!valid18){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/networks",schemaPath:"#/properties/rules/items/properties/networks/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.networks.type,parentSchema:schema36.properties.rules.items.properties.networks,data:data29}];
return false;
}
}
var valid10 = _errs66 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.except_networks !== undefined){
let data31 = data12.except_networks;
const _errs70 = errors;
if(errors === _errs70){
if(Array.isArray(data31)){
if(data31.length > 32){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/except_networks",schemaPath:"#/properties/rules/items/properties/except_networks/maxItems",keyword:"maxItems",params:{limit: 32},message:"must NOT have more than 32 items",schema:32,parentSchema:schema36.properties.rules.items.properties.except_networks,data:data31}];
return false;
}
else {
if(data31.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/except_networks",schemaPath:"#/properties/rules/items/properties/except_networks/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.except_networks,data:data31}];
return false;
}
else {
var valid19 = true;
const len11 = data31.length;
for(let i11=0; i11<len11; i11++){
let data32 = data31[i11];
const _errs72 = errors;
if(errors === _errs72){
if(typeof data32 === "string"){
if(data32.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/except_networks/" + i11,schemaPath:"#/properties/rules/items/properties/except_networks/items/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.except_networks.items,data:data32}];
return false;
}
else {
if(data32.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/except_networks/" + i11,schemaPath:"#/properties/rules/items/properties/except_networks/items/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.except_networks.items,data:data32}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/except_networks/" + i11,schemaPath:"#/properties/rules/items/properties/except_networks/items/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.except_networks.items.type,parentSchema:schema36.properties.rules.items.properties.except_networks.items,data:data32}];
return false;
}
}
var valid19 = _errs72 === errors;
if(!valid19){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/except_networks",schemaPath:"#/properties/rules/items/properties/except_networks/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.except_networks.type,parentSchema:schema36.properties.rules.items.properties.except_networks,data:data31}];
return false;
}
}
var valid10 = _errs70 === errors;
}
else {
var valid10 = true;
}
if(valid10){
if(data12.time !== undefined){
let data33 = data12.time;
const _errs74 = errors;
if(errors === _errs74){
if(data33 && typeof data33 == "object" && !Array.isArray(data33)){
if(data33.zone === undefined){
data33.zone = "UTC";
}
const _errs76 = errors;
for(const key8 in data33){
if(!((((((key8 === "days") || (key8 === "from")) || (key8 === "to")) || (key8 === "zone")) || (key8 === "not_before")) || (key8 === "not_after"))){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time",schemaPath:"#/properties/rules/items/properties/time/additionalProperties",keyword:"additionalProperties",params:{additionalProperty: key8},message:"must NOT have additional properties",schema:false,parentSchema:schema36.properties.rules.items.properties.time,data:data33}];
return false;
break;
}
}
if(_errs76 === errors){
if(data33.days !== undefined){
let data34 = data33.days;
const _errs77 = errors;
if(errors === _errs77){
if(Array.isArray(data34)){
if(data34.length > 7){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/days",schemaPath:"#/properties/rules/items/properties/time/properties/days/maxItems",keyword:"maxItems",params:{limit: 7},message:"must NOT have more than 7 items",schema:7,parentSchema:schema36.properties.rules.items.properties.time.properties.days,data:data34}];
return false;
}
else {
if(data34.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/days",schemaPath:"#/properties/rules/items/properties/time/properties/days/minItems",keyword:"minItems",params:{limit: 1},message:"must NOT have fewer than 1 items",schema:1,parentSchema:schema36.properties.rules.items.properties.time.properties.days,data:data34}];
return false;
}
else {
var valid21 = true;
const len12 = data34.length;
for(let i12=0; i12<len12; i12++){
let data35 = data34[i12];
const _errs79 = errors;
if(!(((((((data35 === "mon") || (data35 === "tue")) || (data35 === "wed")) || (data35 === "thu")) || (data35 === "fri")) || (data35 === "sat")) || (data35 === "sun"))){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/days/" + i12,schemaPath:"#/properties/rules/items/properties/time/properties/days/items/enum",keyword:"enum",params:{allowedValues: schema36.properties.rules.items.properties.time.properties.days.items.enum},message:"must be equal to one of the allowed values",schema:schema36.properties.rules.items.properties.time.properties.days.items.enum,parentSchema:schema36.properties.rules.items.properties.time.properties.days.items,data:data35}];
return false;
}
var valid21 = _errs79 === errors;
if(!valid21){
break;
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/days",schemaPath:"#/properties/rules/items/properties/time/properties/days/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.items.properties.time.properties.days.type,parentSchema:schema36.properties.rules.items.properties.time.properties.days,data:data34}];
return false;
}
}
var valid20 = _errs77 === errors;
}
else {
var valid20 = true;
}
if(valid20){
if(data33.from !== undefined){
let data36 = data33.from;
const _errs80 = errors;
if(errors === _errs80){
if(typeof data36 === "string"){
if(!pattern96.test(data36)){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/from",schemaPath:"#/properties/rules/items/properties/time/properties/from/pattern",keyword:"pattern",params:{pattern: "^([01][0-9]|2[0-3]):[0-5][0-9]$"},message:"must match pattern \""+"^([01][0-9]|2[0-3]):[0-5][0-9]$"+"\"",schema:"^([01][0-9]|2[0-3]):[0-5][0-9]$",parentSchema:schema36.properties.rules.items.properties.time.properties.from,data:data36}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/from",schemaPath:"#/properties/rules/items/properties/time/properties/from/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.time.properties.from.type,parentSchema:schema36.properties.rules.items.properties.time.properties.from,data:data36}];
return false;
}
}
var valid20 = _errs80 === errors;
}
else {
var valid20 = true;
}
if(valid20){
if(data33.to !== undefined){
let data37 = data33.to;
const _errs82 = errors;
if(errors === _errs82){
if(typeof data37 === "string"){
if(!pattern97.test(data37)){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/to",schemaPath:"#/properties/rules/items/properties/time/properties/to/pattern",keyword:"pattern",params:{pattern: "^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$"},message:"must match pattern \""+"^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$"+"\"",schema:"^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$",parentSchema:schema36.properties.rules.items.properties.time.properties.to,data:data37}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/to",schemaPath:"#/properties/rules/items/properties/time/properties/to/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.time.properties.to.type,parentSchema:schema36.properties.rules.items.properties.time.properties.to,data:data37}];
return false;
}
}
var valid20 = _errs82 === errors;
}
else {
var valid20 = true;
}
if(valid20){
let data38 = data33.zone;
const _errs84 = errors;
if(errors === _errs84){
if(typeof data38 === "string"){
if(data38.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/zone",schemaPath:"#/properties/rules/items/properties/time/properties/zone/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.time.properties.zone,data:data38}];
return false;
}
else {
if(data38.length < 1){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/zone",schemaPath:"#/properties/rules/items/properties/time/properties/zone/minLength",keyword:"minLength",params:{limit: 1},message:"must NOT have fewer than 1 characters",schema:1,parentSchema:schema36.properties.rules.items.properties.time.properties.zone,data:data38}];
return false;
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/zone",schemaPath:"#/properties/rules/items/properties/time/properties/zone/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.time.properties.zone.type,parentSchema:schema36.properties.rules.items.properties.time.properties.zone,data:data38}];
return false;
}
}
var valid20 = _errs84 === errors;
if(valid20){
if(data33.not_before !== undefined){
let data39 = data33.not_before;
const _errs86 = errors;
if(errors === _errs86){
if(typeof data39 === "string"){
if(data39.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/not_before",schemaPath:"#/properties/rules/items/properties/time/properties/not_before/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.time.properties.not_before,data:data39}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/not_before",schemaPath:"#/properties/rules/items/properties/time/properties/not_before/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.time.properties.not_before.type,parentSchema:schema36.properties.rules.items.properties.time.properties.not_before,data:data39}];
return false;
}
}
var valid20 = _errs86 === errors;
}
else {
var valid20 = true;
}
if(valid20){
if(data33.not_after !== undefined){
let data40 = data33.not_after;
const _errs88 = errors;
if(errors === _errs88){
if(typeof data40 === "string"){
if(data40.length > 64){
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/not_after",schemaPath:"#/properties/rules/items/properties/time/properties/not_after/maxLength",keyword:"maxLength",params:{limit: 64},message:"must NOT have more than 64 characters",schema:64,parentSchema:schema36.properties.rules.items.properties.time.properties.not_after,data:data40}];
return false;
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time/not_after",schemaPath:"#/properties/rules/items/properties/time/properties/not_after/type",keyword:"type",params:{type: "string"},message:"must be string",schema:schema36.properties.rules.items.properties.time.properties.not_after.type,parentSchema:schema36.properties.rules.items.properties.time.properties.not_after,data:data40}];
return false;
}
}
var valid20 = _errs88 === errors;
}
else {
var valid20 = true;
}
}
}
}
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules/" + i2+"/time",schemaPath:"#/properties/rules/items/properties/time/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema36.properties.rules.items.properties.time.type,parentSchema:schema36.properties.rules.items.properties.time,data:data33}];
return false;
}
}
var valid10 = _errs74 === errors;
}
else {
var valid10 = true;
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
validate88.errors = [{instancePath:instancePath+"/rules/" + i2,schemaPath:"#/properties/rules/items/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema36.properties.rules.items.type,parentSchema:schema36.properties.rules.items,data:data12}];
return false;
}
}
var valid9 = _errs32 === errors;
if(!valid9){
break;
}
}
}
}
else {
validate88.errors = [{instancePath:instancePath+"/rules",schemaPath:"#/properties/rules/type",keyword:"type",params:{type: "array"},message:"must be array",schema:schema36.properties.rules.type,parentSchema:schema36.properties.rules,data:data11}];
return false;
}
}
var valid0 = _errs30 === errors;
}
}
}
}
}
}
}
else {
validate88.errors = [{instancePath,schemaPath:"#/type",keyword:"type",params:{type: "object"},message:"must be object",schema:schema36.type,parentSchema:schema36,data}];
return false;
}
}
validate88.errors = vErrors;
return errors === 0;
}
validate88.evaluated = {"props":true,"dynamicProps":false,"dynamicItems":false};

return { 'access-policy': validate88 };
})();
