"""Writes figures as text."""


def amount(value: float, unit: str = "") -> str:
    digits = f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
    return f"{digits} {unit}".strip()


def table(heading: list[str], rows: list[list[str]]) -> str:
    first, *rest = (f"| {' | '.join(cells)} |" for cells in [heading, *rows])
    return "\n".join([first, "|---" * len(heading) + "|", *rest])
