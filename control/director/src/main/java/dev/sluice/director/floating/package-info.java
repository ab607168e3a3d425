/**
 * Addresses that a provider moves by an API call: when it is asked, and when the address is taken.
 */
@NullMarked
package dev.sluice.director.floating;

import org.jspecify.annotations.NullMarked;
