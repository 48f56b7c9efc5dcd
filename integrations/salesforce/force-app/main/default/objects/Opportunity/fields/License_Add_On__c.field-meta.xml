<?xml version="1.0" encoding="UTF-8"?>
<CustomField xmlns="http://soap.sforce.com/2006/04/metadata">
    <fullName>License_Add_On__c</fullName>
    <defaultValue>false</defaultValue>
    <inlineHelpText>The seats are added to a license of the product that the customer already has. Enter only the added seats and their fee.</inlineHelpText>
    <label>License Add-on</label>
    <type>Checkbox</type>
</CustomField>
