"""The modules of tools/campaigns/drill."""
