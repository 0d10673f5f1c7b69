@param String href
<%-- On a line of its own, because the text before it can end with a command. --%>@if(!href.isEmpty()) <a class="details" href="${href}">See where and why</a>@endif
