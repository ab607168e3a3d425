/**
 * The configuration records for addresses and routing. They describe virtual and static addresses,
 * routes and policy routing rules, the VIPs that are announced by BGP, and the floating addresses
 * of cloud providers.
 */
@NullMarked
package dev.sluice.config.model.address;

import org.jspecify.annotations.NullMarked;
