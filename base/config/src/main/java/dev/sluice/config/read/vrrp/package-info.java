/** VRRP instances and sync groups. */
@NullMarked
package dev.sluice.config.read.vrrp;

import org.jspecify.annotations.NullMarked;
