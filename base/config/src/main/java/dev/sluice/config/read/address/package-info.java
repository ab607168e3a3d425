/** Addresses, routes and rules, as virtual and as static ones. */
@NullMarked
package dev.sluice.config.read.address;

import org.jspecify.annotations.NullMarked;
