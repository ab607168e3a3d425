/**
 * The configuration records for VRRP. {@link VrrpInstance} describes one virtual router, {@link
 * VrrpSyncGroup} ties several together, and {@link VrrpDefs} holds their global defaults.
 */
@NullMarked
package dev.sluice.config.model.vrrp;

import org.jspecify.annotations.NullMarked;
