/** SNMP as the daemon knows it. */
@NullMarked
package dev.sluice.snmp;

import org.jspecify.annotations.NullMarked;
