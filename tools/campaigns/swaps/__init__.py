"""The parts of tools/campaigns/swap-campaign."""
