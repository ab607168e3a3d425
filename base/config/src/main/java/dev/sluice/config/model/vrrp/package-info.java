/** VRRP instances and sync groups. */
@NullMarked
package dev.sluice.config.model.vrrp;

import org.jspecify.annotations.NullMarked;
