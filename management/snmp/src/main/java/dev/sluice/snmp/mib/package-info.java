/** The objects that SNMP shows, by their names. */
@NullMarked
package dev.sluice.snmp.mib;

import org.jspecify.annotations.NullMarked;
