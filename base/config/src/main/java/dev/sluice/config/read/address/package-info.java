/**
 * Parses the lines that describe addresses, routes and routing rules, in the syntax of iproute2.
 * The same parsers serve the virtual ones of a VRRP instance and the static ones at the top level.
 */
@NullMarked
package dev.sluice.config.read.address;

import org.jspecify.annotations.NullMarked;
