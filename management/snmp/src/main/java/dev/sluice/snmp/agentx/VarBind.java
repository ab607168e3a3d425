package dev.sluice.snmp.agentx;

/** An SNMP variable binding: an object's OID together with its value. */
public record VarBind(Oid name, SnmpValue value) {}
