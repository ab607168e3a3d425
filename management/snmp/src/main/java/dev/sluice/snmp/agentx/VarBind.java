package dev.sluice.snmp.agentx;

/** An object's name with its value. */
public record VarBind(Oid name, Value value) {}
