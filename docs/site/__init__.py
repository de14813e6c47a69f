"""The site that ./dev docs --html builds."""
