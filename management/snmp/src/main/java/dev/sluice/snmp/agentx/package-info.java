/** AgentX (RFC 2741): names, values, PDUs and their bytes, and the session with the agent. */
@NullMarked
package dev.sluice.snmp.agentx;

import org.jspecify.annotations.NullMarked;
