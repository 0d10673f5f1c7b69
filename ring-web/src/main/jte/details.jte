@param String href
@if(!href.isEmpty()) <a href="${href}">See where and why</a>@endif
